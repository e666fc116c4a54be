# Each member has its own identity, so that one machine cannot read the keys of another.
resource "azurerm_user_assigned_identity" "node" {
  for_each            = local.members
  name                = "${local.name}-${each.key}"
  resource_group_name = local.group
  location            = var.location
}

resource "azurerm_role_assignment" "secret" {
  for_each             = local.members
  role_definition_name = "Key Vault Secrets User"
  scope                = "${azurerm_key_vault.cluster.id}/secrets/${azurerm_key_vault_secret.node[each.key].name}"
  principal_id         = azurerm_user_assigned_identity.node[each.key].principal_id
  principal_type       = "ServicePrincipal"
}

resource "azurerm_role_assignment" "installer" {
  for_each             = local.members
  role_definition_name = "Storage Blob Data Reader"
  scope                = azurerm_storage_container.installer.id
  principal_id         = azurerm_user_assigned_identity.node[each.key].principal_id
  principal_type       = "ServicePrincipal"
}

# The interface and the data disk are separate resources, so the address and the data outlive a machine.
resource "azurerm_network_interface" "node" {
  for_each            = local.members
  name                = "${local.name}-${each.key}"
  resource_group_name = local.group
  location            = var.location

  ip_configuration {
    name                          = "private"
    subnet_id                     = azurerm_subnet.members[each.value.zone].id
    private_ip_address_allocation = "Static"
    private_ip_address            = each.value.address
  }
  # Azure would apply a new address in place, to all members at once.
  lifecycle {
    ignore_changes = [ip_configuration]
    postcondition {
      condition     = self.ip_configuration[0].private_ip_address == each.value.address
      error_message = "A member's address cannot change. Add a new member, and then remove this one."
    }
  }
}

resource "azurerm_managed_disk" "data" {
  for_each                      = local.members
  name                          = "${local.name}-${each.key}-data"
  resource_group_name           = local.group
  location                      = var.location
  zone                          = each.value.zone + 1
  storage_account_type          = "Premium_LRS"
  create_option                 = "Empty"
  disk_size_gb                  = local.settings.data_disk_gib
  disk_encryption_set_id        = azurerm_disk_encryption_set.cluster.id
  network_access_policy         = "DenyAll"
  public_network_access_enabled = false

  # The provider may stop a machine to resize its disk, and would do so for all members at once.
  lifecycle {
    ignore_changes = [disk_size_gb]
  }
  depends_on = [azurerm_role_assignment.disk_encryption]
}

resource "azurerm_linux_virtual_machine" "node" {
  for_each                   = local.members
  name                       = "${local.name}-${each.key}"
  resource_group_name        = local.group
  location                   = var.location
  zone                       = each.value.zone + 1
  size                       = var.vm_size
  network_interface_ids      = [azurerm_network_interface.node[each.key].id]
  admin_username             = "hypersync-admin"
  custom_data                = base64encode(module.cluster.user_data[each.key])
  encryption_at_host_enabled = true
  secure_boot_enabled        = true
  vtpm_enabled               = true
  tags                       = { hypersync-fingerprint = module.cluster.fingerprints[each.key] }

  admin_ssh_key {
    username   = "hypersync-admin"
    public_key = var.ssh_public_key
  }
  identity {
    type         = "UserAssigned"
    identity_ids = [azurerm_user_assigned_identity.node[each.key].id]
  }
  os_disk {
    caching                = "ReadWrite"
    storage_account_type   = "Premium_LRS"
    disk_encryption_set_id = azurerm_disk_encryption_set.cluster.id
  }
  source_image_reference {
    publisher = var.image.publisher
    offer     = var.image.offer
    sku       = var.image.sku
    version   = var.image.version
  }
  boot_diagnostics {}

  # OpenTofu would restart or replace all members at once. deploy.sh replaces outdated members one at a time.
  lifecycle {
    ignore_changes = [size, custom_data, tags, admin_ssh_key, source_image_reference]
  }
  depends_on = [
    azurerm_role_assignment.disk_encryption,
    azurerm_role_assignment.secret,
    azurerm_private_endpoint.store,
    azurerm_subnet_network_security_group_association.members,
  ]
}

# Without a host cache, a write is durable when fsync returns.
resource "azurerm_virtual_machine_data_disk_attachment" "data" {
  for_each           = local.members
  virtual_machine_id = azurerm_linux_virtual_machine.node[each.key].id
  managed_disk_id    = azurerm_managed_disk.data[each.key].id
  lun                = 0
  caching            = "None"
}
