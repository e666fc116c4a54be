resource "aws_kms_key" "cluster" {
  count                   = var.kms_key_arn == null ? 1 : 0
  description             = "Disks, secrets and installer of the HyperSync cluster ${local.name}"
  enable_key_rotation     = true
  deletion_window_in_days = 30
}

locals {
  key_arn = coalesce(var.kms_key_arn, one(aws_kms_key.cluster[*].arn))
}

resource "aws_secretsmanager_secret" "node" {
  for_each    = local.members
  name_prefix = "hypersync/${local.name}/${each.key}-"
  kms_key_id  = local.key_arn
}

resource "aws_secretsmanager_secret_version" "node" {
  for_each                 = local.members
  secret_id                = aws_secretsmanager_secret.node[each.key].id
  secret_string_wo         = module.cluster.secrets[each.key]
  secret_string_wo_version = module.cluster.secret_versions[each.key]
}

resource "aws_s3_bucket" "installer" {
  bucket_prefix = "hypersync-${local.name}-"
}

resource "aws_s3_bucket_public_access_block" "installer" {
  bucket                  = aws_s3_bucket.installer.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

resource "aws_s3_object" "installer" {
  bucket                 = aws_s3_bucket.installer.id
  key                    = "hyper-install"
  source                 = local.settings.installer_file
  source_hash            = local.settings.installer_sha256
  server_side_encryption = "aws:kms"
  kms_key_id             = local.key_arn
}
