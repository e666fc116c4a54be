# The part of a deployment that is the same in every cloud: the address plan, each member's secret and its user data.
terraform {
  required_version = ">= 1.11"
}

locals {
  quarters = cidrsubnets(var.cluster.network_cidr, 2, 2, 2, 2)

  shared_files = {
    "api.tokens"      = "${var.cluster.identities}/api.tokens"
    "license.jwt"     = var.cluster.license_file
    "registry-ca.crt" = var.cluster.registry_ca_file
  }
  secrets = {
    for id in keys(var.cluster.members) : id => jsonencode(merge(
      { for name in fileset("${var.cluster.identities}/${id}", "*") : name => file("${var.cluster.identities}/${id}/${name}") },
      { for name, path in local.shared_files : name => file(path) if path != null },
    ))
  }
  # A write-only argument is sent only when its version changes, so the version is derived from the content.
  secret_versions = { for id, secret in local.secrets : id => 1 + parseint(substr(sha256(secret), 0, 7), 16) }

  settings = {
    for id, address in var.cluster.members : id => merge(var.boot_settings[id], {
      node             = id
      address          = address
      tier             = var.release.tier
      revision         = tostring(var.release.revision)
      release          = var.release.pin == null ? "" : var.release.pin
      channel          = var.release.channel == null ? "" : var.release.channel
      registry         = var.cluster.registry
      installer_sha256 = var.cluster.installer_sha256
    })
  }
  # The installer replaces the node's and the updater's units with the release's own, so a change of those does not
  # change the user data.
  files = {
    "/opt/hypersync/boot.sh"                         = file("${path.module}/boot/boot.sh")
    "/opt/hypersync/stores.sh"                       = file("${path.module}/boot/${var.cloud}.sh")
    "/opt/hypersync/install.sh"                      = file("${path.module}/../../container/install.sh")
    "/etc/systemd/system/hypersync-boot.service"     = file("${path.module}/boot/hypersync-boot.service")
    "/etc/systemd/system/hypersync@.service"         = file("${path.module}/boot/hypersync@.service")
    "/etc/systemd/system/hypersync-updater@.service" = file("${path.module}/boot/hypersync-updater@.service")
    "/etc/sysusers.d/hypersync.conf"                 = file("${path.module}/../../systemd/sysusers.conf")
  }
}

output "settings" {
  description = "The cluster variable, validated and with its defaults."
  value       = var.cluster
}

output "zone_cidrs" {
  value = slice(local.quarters, 0, 3)
}

output "endpoint_cidr" {
  description = "The range for private endpoints, whose dynamic addresses must not collide with those of members."
  value       = local.quarters[3]
}

output "members" {
  description = "The address of each member, and its zone from 0 to 2."
  value = {
    for id, address in var.cluster.members :
    id => { address = address, zone = index([for subnet in local.quarters : cidrcontains(subnet, address)], true) }
  }
}

output "secrets" {
  description = "Each member's files as a JSON object. OpenTofu refuses to store an ephemeral value in a plan or state."
  value       = local.secrets
  ephemeral   = true
  sensitive   = true
}

output "secret_versions" {
  value = local.secret_versions
}

output "user_data" {
  value = {
    for id, settings in local.settings : id => templatefile("${path.module}/boot/user-data.tftpl", {
      files = local.files
      # These are left out of the fingerprint, so that adding a member does not make the others outdated.
      settings = merge(settings, {
        allow_loss = tostring(var.release.allow_loss)
        peers      = join(" ", [for other, address in var.cluster.members : address if other != id])
      })
    })
  }
}

output "fingerprints" {
  description = "A digest of everything that takes effect only when a member's instance is replaced."
  value = {
    for id, settings in local.settings : id => sha256(jsonencode([settings, local.files, local.secret_versions[id], var.machine]))
  }
}
