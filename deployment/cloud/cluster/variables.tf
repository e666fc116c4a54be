variable "cluster" {
  description = "The settings that are the same in every cloud. ../README.md describes them."
  type = object({
    name             = string
    network_cidr     = string
    members          = map(string)
    client_cidrs     = list(string)
    identities       = optional(string, "identities")
    license_file     = optional(string)
    installer_file   = string
    installer_sha256 = string
    registry         = optional(string, "")
    registry_cidrs   = list(string)
    registry_port    = optional(number, 443)
    registry_ca_file = optional(string)
    data_disk_gib    = optional(number, 64)
  })

  validation {
    condition     = can(regex("^[a-z][a-z0-9]{2,13}$", var.cluster.name))
    error_message = "name must be 3 to 14 lowercase letters and digits, and start with a letter."
  }
  validation {
    condition = try(
      tonumber(split("/", var.cluster.network_cidr)[1]) <= 24 && tonumber(split("/", var.cluster.network_cidr)[1]) >= 16 &&
      anytrue([for range in ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"] : cidrcontains(range, var.cluster.network_cidr)]),
      false
    )
    error_message = "network_cidr must be a private IPv4 range between /16 and /24."
  }
  validation {
    condition     = alltrue([for id in keys(var.cluster.members) : can(regex("^[a-z][a-z0-9-]{0,30}[a-z0-9]$", id))])
    error_message = "A member's name must be 2 to 32 lowercase letters, digits and hyphens."
  }
  validation {
    condition = length(distinct(values(var.cluster.members))) == length(var.cluster.members) && alltrue([
      for address in values(var.cluster.members) : try(anytrue([
        for subnet in slice(cidrsubnets(var.cluster.network_cidr, 2, 2, 2, 2), 0, 3) :
        cidrcontains(subnet, "${address}/32") && !contains([for host in [0, 1, 2, 3, -1] : cidrhost(subnet, host)], address)
      ]), false)
    ])
    error_message = "Each member needs its own address in the first three quarters of network_cidr. The cloud reserves the first four addresses and the last one of each quarter."
  }
  validation {
    condition = try(length(var.cluster.members) >= 3 && alltrue([
      for subnet in slice(cidrsubnets(var.cluster.network_cidr, 2, 2, 2, 2), 0, 3) :
      abs(3 * length([for address in values(var.cluster.members) : 1 if cidrcontains(subnet, address)]) - length(var.cluster.members)) < 3
    ]), false)
    error_message = "A cluster needs at least three members, spread evenly over the three zones. The first three quarters of network_cidr are the zones."
  }
  validation {
    condition = alltrue([
      for ranges in [var.cluster.client_cidrs, var.cluster.registry_cidrs] :
      length(ranges) > 0 && alltrue([for range in ranges : try(cidrnetmask(range) != "" && tonumber(split("/", range)[1]) >= 8, false)])
    ])
    error_message = "client_cidrs and registry_cidrs must each list at least one IPv4 range, none wider than /8."
  }
  validation {
    condition     = can(regex("^(https://[a-z0-9.-]+(:[0-9]+)?(/[A-Za-z0-9._/-]*)?)?$", var.cluster.registry))
    error_message = "registry must be an https URL without credentials."
  }
  validation {
    condition = can(regex("^https://[^/]*\\.us-gov-(east|west)-1\\.([a-z0-9]+\\.)?amazonaws\\.com([:/]|$)", var.cluster.registry)) || !can(regex(
      "^https://[^/]*\\.(amazonaws\\.com(\\.cn)?|aws|cloudfront\\.net|azure\\.(com|net|cn)|azure(websites|edge|fd)\\.net|azurecr\\.io|windows\\.net|chinacloudapi\\.cn)\\.?([:/]|$)",
      var.cluster.registry
    ))
    error_message = "registry names a cloud service outside the government partition."
  }
  validation {
    condition     = try(filesha256(var.cluster.installer_file) == var.cluster.installer_sha256, false)
    error_message = "installer_file is missing, or its SHA-256 digest is not installer_sha256. Get both from your vendor."
  }
  validation {
    condition = alltrue([
      for path in concat(["ca.crt", "api.tokens"], [for id in keys(var.cluster.members) : "${id}/node.key"]) :
      fileexists("${var.cluster.identities}/${path}")
    ])
    error_message = "The identities directory needs ca.crt, api.tokens and a directory for each member. Create it with hypersync certs."
  }
  validation {
    condition = alltrue([
      for id, address in var.cluster.members :
      try(startswith(yamldecode(file("${var.cluster.identities}/${id}/node.yaml")).consensus.client_address, "${address}:7100"), false) &&
      try(yamldecode(file("${var.cluster.identities}/${id}/node.yaml")).consensus.bind_address == "${address}:7000", false)
    ])
    error_message = "Each member's node.yaml must have its address in members, with port 7000 in bind_address and 7100 in client_address."
  }
  validation {
    condition     = alltrue([for path in compact([var.cluster.license_file, var.cluster.registry_ca_file]) : try(fileexists(path), false)])
    error_message = "license_file and registry_ca_file must be paths of existing files."
  }
}

variable "release" {
  description = "What to install, and whether an installation may remove plugins. pin is the modules' variable release."
  type        = object({ tier = string, revision = number, pin = optional(any), channel = optional(string), allow_loss = bool })

  validation {
    condition     = can(regex("^(?i)(core|basic|pro|advanced|qm[ -](venture|campaign|imperium))$", var.release.tier))
    error_message = "tier must be CORE, Basic, PRO, Advanced, QM Venture, QM Campaign or QM Imperium."
  }
  validation {
    condition     = upper(var.release.tier) == "CORE" || var.cluster.license_file != null
    error_message = "Every tier except CORE needs license_file."
  }
  validation {
    condition     = can(regex("^[1-9][0-9]*$", var.release.revision))
    error_message = "revision must be a positive integer."
  }
  validation {
    condition     = var.release.pin == null || try(regex("^[A-Za-z0-9][A-Za-z0-9 ._+-]{0,63}$", var.release.pin) == var.release.pin, false)
    error_message = "release must be the name or number of a release in quotes, such as \"2027.1\" or \"8\"."
  }
  validation {
    condition     = var.release.channel == null || can(regex("^[a-z][a-z0-9-]{0,31}$", var.release.channel))
    error_message = "channel must be 1 to 32 lowercase letters, digits and hyphens, and start with a letter."
  }
}

variable "cloud" {
  description = "aws or azure: selects the script in boot/ that reads from the secret store and the object store."
  type        = string
}

variable "boot_settings" {
  description = "For each member, the shell variables that its boot scripts need. They must not hold secrets."
  type        = map(map(string))
}

variable "machine" {
  description = "Settings of the instances, such as the image. A change marks every member as outdated."
  type        = any
}
