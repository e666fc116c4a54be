# shellcheck shell=sh disable=SC2154
# Reads from Key Vault and Blob Storage with the virtual machine's managed identity.

# authorized AUDIENCE CURL-ARGUMENTS
authorized() {
  token=$(request --get -H 'Metadata: true' --data "api-version=2018-02-01&client_id=$client_id" \
    --data-urlencode "resource=$1" "$metadata/metadata/identity/oauth2/token" </dev/null | field access_token) || return
  shift
  printf 'header = "Authorization: Bearer %s"\n' "$token" | request "$@"
}

read_secret() { authorized https://vault.usgovcloudapi.net "$secret_url?api-version=7.4" | field value; }

# The audience is the storage account's own endpoint, so the token is valid for no other account.
read_installer() { authorized "${installer_url%/*/*}" -H 'x-ms-version: 2023-11-03' "$installer_url"; }
