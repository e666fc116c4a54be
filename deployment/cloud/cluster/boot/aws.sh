# shellcheck shell=sh disable=SC2154
# Reads from Secrets Manager and S3 with the instance's role, which it gets through IMDSv2.

instance_metadata() { printf 'header = "X-aws-ec2-metadata-token: %s"\n' "$session" | request "$metadata/latest/meta-data/$1"; }

# signed SERVICE CURL-ARGUMENTS
signed() {
  service=$1
  shift
  session=$(request -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 60' "$metadata/latest/api/token" </dev/null) || return
  role=$(instance_metadata iam/security-credentials/) || return
  keys=$(instance_metadata "iam/security-credentials/$role") || return
  key() { printf '%s' "$keys" | field "$1"; }
  printf 'user = "%s:%s"\nheader = "X-Amz-Security-Token: %s"\n' "$(key AccessKeyId)" "$(key SecretAccessKey)" "$(key Token)" |
    request --aws-sigv4 "aws:amz:$region:$service" "$@"
}

read_secret() {
  signed secretsmanager -H 'X-Amz-Target: secretsmanager.GetSecretValue' -H 'Content-Type: application/x-amz-json-1.1' \
    --data "{\"SecretId\":\"$secret_id\"}" "$secret_url/" | field SecretString
}

# S3 requires the digest of the request's body, which is empty. curl adds it only since version 8.
read_installer() { signed s3 -H "x-amz-content-sha256: $(sha256sum </dev/null | cut -c 1-64)" "$installer_url"; }
