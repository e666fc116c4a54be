{{/* Refuses values that cannot work, or that would have no effect. What it looks up never changes the manifests. */}}
{{- define "hypersync.checks" -}}
{{- range list "name" "license" "mechanism" "file" "backup" "identity" "pod" "change" }}
{{- include (printf "hypersync.%sChecks" .) $ }}
{{- end }}
{{- end }}

{{- define "hypersync.nameChecks" -}}
{{- $name := include "hypersync.name" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) }}
{{- fail "The name must start with a letter, and have at most 52 characters and no dot. Set fullnameOverride." }}
{{- end }}
{{- /* A subchart cannot see the values of its siblings, but all charts of a release share .Release. */}}
{{- $key := print "hypersync/" $name }}
{{- $chart := dir .Template.BasePath }}
{{- $first := get .Release $key | default $chart }}
{{- if ne $first $chart }}
{{- fail (printf "The charts %s and %s would share the objects named %s. Give each a different fullnameOverride." $first $chart $name) }}
{{- end }}
{{- $_ := set .Release $key $chart }}
{{- end }}

{{/* The entry of generated/catalog.json for the value tier, as JSON. It accepts the same spellings as the installer. */}}
{{- define "hypersync.tier" -}}
{{- $id := regexReplaceAll "[\\s_]+" (.Values.tier | trim | lower) "-" }}
{{- $tiers := (.Files.Get "generated/catalog.json" | fromJson).tiers }}
{{- $names := list }}
{{- $found := dict }}
{{- range $tiers }}{{ $names = append $names .name }}{{ if eq .id $id }}{{ $found = . }}{{ end }}{{ end }}
{{- if not $found }}{{ fail (printf "There is no tier %q. Set tier to one of: %s." .Values.tier (join ", " $names)) }}{{ end }}
{{- toJson $found }}
{{- end }}

{{- define "hypersync.licenseChecks" -}}
{{- if and .Values.license .Values.licenseSecret }}{{ fail "Set either license or licenseSecret." }}{{ end }}
{{- $license := .Values.license | default "" | trim }}
{{- if and (regexMatch "^eyJ[\\w.-]{200,}$" $license) (not (regexMatch "\\.[\\w-]{86}$" $license)) }}
{{- fail "The value license is not a complete license. Get the file from your vendor again." }}
{{- end }}
{{- if regexMatch "^[./~]\\S*$|^\\S*\\.jwt$" $license }}{{ fail "The value license is a path. Pass the file's content, as with --set-file license=FILE." }}{{ end }}
{{- $mayHaveLicense := or $license .Values.licenseSecret .Values.extraEnvFrom }}
{{- range .Values.extraEnv }}{{ if has .name (list "HYPERSYNC_LICENSE" "HYPERSYNC_CONFIG") }}{{ $mayHaveLicense = true }}{{ end }}{{ end }}
{{- range .Values.extraVolumeMounts }}{{ if eq (base .mountPath) "install.yaml" }}{{ $mayHaveLicense = true }}{{ end }}{{ end }}
{{- $tier := include "hypersync.tier" . | fromJson }}
{{- if and $tier.needsLicense (not $mayHaveLicense) }}
{{- fail (printf "The tier %s needs a license. Set license or licenseSecret, or name a file of the image as HYPERSYNC_LICENSE in extraEnv." $tier.name) }}
{{- end }}
{{- end }}

{{- define "hypersync.mechanismChecks" -}}
{{- with $mechanism := .Values.mechanism }}
{{- if not $.Values.rollout.job }}{{ fail "mechanism needs rollout.job, because the rollout applies it. Otherwise, name the mechanism in your node.yaml files." }}{{ end }}
{{- $configured := dig "protocol" "type" $mechanism ($.Values.config | default dict) }}
{{- if ne $configured $mechanism }}
{{- fail (printf "mechanism is %s, but config.protocol.type is %s. Remove config.protocol.type." $mechanism $configured) }}
{{- end }}
{{- /* A mechanism that is not listed may be one of the vendor's own. */}}
{{- with get ($.Files.Get "generated/catalog.json" | fromJson).mechanisms $mechanism }}
{{- $replicas := int $.Values.replicas }}
{{- $limit := "" }}
{{- if and $replicas (lt $replicas (int .minNodes)) }}{{ $limit = print "needs at least " .minNodes }}{{ end }}
{{- if and .maxNodes (gt $replicas (int .maxNodes)) }}{{ $limit = print "allows at most " .maxNodes }}{{ end }}
{{- if $limit }}
{{- fail (printf "The mechanism %s %s members, but replicas is %d. Change replicas or mechanism. If your vendor has changed that limit, set config.protocol.type instead of mechanism." $mechanism $limit $replicas) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The files beside node.yaml, and the settings in it that the chart makes itself. */}}
{{- define "hypersync.fileChecks" -}}
{{- $files := .Values.files | default dict }}
{{- with .Values.policy }}
{{- $policy := fromYaml . }}
{{- with $policy.Error }}{{ fail (printf "The value policy is not a YAML mapping. Pass the file's content, as with --set-file policy=FILE. The parser says: %s" .) }}{{ end }}
{{- /* With identities of your own, a runtime before 0.6.0 does not demand the key. */}}
{{- if and (not (has $policy.unlisted (list "deny" "credential-role"))) (include "hypersync.mayGenerate" $) }}
{{- if not (lookup "v1" "Secret" $.Release.Namespace $.Values.identitiesSecret) }}
{{- fail "The value policy needs \"unlisted: deny\", or \"unlisted: credential-role\" to let the clients that it does not list keep their roles." }}
{{- end }}
{{- end }}
{{- if hasKey $files "policy.yaml" }}{{ fail "Set either policy or policy.yaml in files." }}{{ end }}
{{- end }}
{{- with .Values.install.ca }}
{{- if not (contains "\n" .) }}{{ fail "install.ca is not PEM. Pass the file's content, as with --set-file install.ca=FILE." }}{{ end }}
{{- if hasKey $files "extra-ca.crt" }}{{ fail "Set either install.ca or extra-ca.crt in files." }}{{ end }}
{{- end }}
{{- $config := .Values.config | default dict }}
{{- include "hypersync.settingChecks" (list "config" $config (.Files.Get "generated/catalog.json" | fromJson).settings) }}
{{- $security := $config.security | default dict }}
{{- range list "cert_file" "key_file" "ca_file" "signing_key_file" "api_tokens_file" }}
{{- if hasKey $security . }}{{ fail (printf "Remove config.security.%s, which the chart sets. For files of your own, use identitiesSecret." .) }}{{ end }}
{{- end }}
{{- if and .Values.policy $security.access_policy_file }}{{ fail "Set either policy or config.security.access_policy_file." }}{{ end }}
{{- if and .Values.etcd.enabled $config.etcd_address }}{{ fail "Set either etcd.enabled or config.etcd_address." }}{{ end }}
{{- if and .Values.endpointSlices $config.discovery }}{{ fail "Set either endpointSlices or config.discovery." }}{{ end }}
{{- end }}

{{/* Takes a list: the path of a value, that value, and the tree of the keys that a node knows below it. */}}
{{- define "hypersync.settingChecks" -}}
{{- $path := index . 0 }}
{{- $known := index . 2 }}
{{- if and $known (kindIs "map" (index . 1)) }}
{{- range $key, $value := index . 1 }}
{{- if not (hasKey $known $key) }}
{{- fail (printf "%s.%s is no setting of a node. The settings there are: %s." $path $key (keys $known | sortAlpha | join ", ")) }}
{{- end }}
{{- include "hypersync.settingChecks" (list (print $path "." $key) $value (get $known $key)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "hypersync.backupChecks" -}}
{{- $backups := .Values.backups }}
{{- $restore := .Values.restore }}
{{- $places := list $backups.to $restore.from | compact }}
{{- if ne ($restore.backup | default "") "none" }}
{{- if and $restore.backup (not $places) }}{{ fail "restore.backup needs restore.from or backups.to." }}{{ end }}
{{- if and (or $restore.backup $restore.from) (not .Values.rollout.job) }}{{ fail "restore.backup and restore.from need rollout.job." }}{{ end }}
{{- end }}
{{- if not $backups.to }}
{{- $defaults := (.Files.Get "generated/defaults.json" | fromJson).backups }}
{{- $options := concat (list "every" "at" "keep") (ternary (list "endpoint" "region" "credentialsSecret" "passphraseFile" "keysTo") list (empty $places)) }}
{{- range $options }}
{{- if not (has (get $backups . | toString) (list "" "off" (get $defaults . | toString))) }}
{{- fail (printf "backups.%s is set, but no backups are taken without backups.to. Set backups.to, or remove backups.%s." . .) }}
{{- end }}
{{- end }}
{{- else if and $backups.keysTo (not $backups.passphraseFile) }}
{{- fail "backups.keysTo needs backups.passphraseFile." }}
{{- else if and $backups.passphraseFile (not $backups.keysTo) (not (hasPrefix "/" $backups.to)) }}
{{- fail "The data keys are not saved in a bucket, so backups.passphraseFile needs a folder in backups.keysTo." }}
{{- end }}
{{- range $place := append $places $backups.keysTo | compact }}
{{- if hasPrefix "/" $place }}
{{- $mount := dict "mountPath" "" }}
{{- range $.Values.extraVolumeMounts }}
{{- if and (hasPrefix (print (clean .mountPath) "/") (print (clean $place) "/")) (gt (len .mountPath) (len $mount.mountPath)) }}{{ $mount = . }}{{ end }}
{{- end }}
{{- if not $mount.name }}{{ fail (printf "The folder %s of the backups is in none of extraVolumeMounts." $place) }}{{ end }}
{{- if and $mount.readOnly $backups.to (has $place (list $backups.to $backups.keysTo)) }}
{{- fail (printf "The backups are written to %s, so remove readOnly from %s in extraVolumeMounts." $place $mount.name) }}
{{- end }}
{{- else }}
{{- $endpoint := $backups.endpoint | default "" }}
{{- if not (regexMatch "^(https://.|http://(localhost|127\\.[0-9.]+|\\[::1\\])([:/]|$))" $endpoint) }}
{{- fail (printf "The bucket %s needs an https:// URL in backups.endpoint." $place) }}
{{- end }}
{{- $mayHaveKeys := or $backups.credentialsSecret $.Values.extraEnv $.Values.extraEnvFrom $.Values.serviceAccount.name $.Values.serviceAccount.annotations }}
{{- $mayHaveIdentity := regexMatch "[.](amazonaws|amazonwebservices|blob)[.]|[.](api[.]aws|ic[.]gov|sgov[.]gov|adc-e[.]uk)([.:/]|$)" $endpoint }}
{{- if not (or $mayHaveKeys $mayHaveIdentity) }}{{ fail (printf "The bucket %s needs backups.credentialsSecret." $place) }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "hypersync.identityChecks" -}}
{{- $needsClient := and .Values.podMonitor.enabled (not .Values.podMonitor.credentialsSecret) }}
{{- if not (include "hypersync.mayGenerate" .) }}
{{- if .Values.config }}{{ fail "With your own identitiesSecret, config belongs in its node.yaml files." }}{{ end }}
{{- if $needsClient }}{{ fail "With your own identitiesSecret, set podMonitor.credentialsSecret." }}{{ end }}
{{- if and .Values.certificates.dnsNames (not .Values.certManager.issuer.name) }}
{{- fail "With your own identitiesSecret, certificates.dnsNames belong in its certificates." }}
{{- end }}
{{- end }}
{{- $metrics := get (.Values.clients | default dict) "metrics" }}
{{- if and $needsClient (eq (ternary $metrics (dict "role" $metrics) (kindIs "map" $metrics)).role "none") }}
{{- fail "clients.metrics revokes the client that the PodMonitor uses. Remove it, or set podMonitor.credentialsSecret." }}
{{- end }}
{{- end }}

{{- define "hypersync.podChecks" -}}
{{- range $path, $resources := dict "resources" .Values.resources "rollout.resources" .Values.rollout.resources "backups.resources" .Values.backups.resources }}
{{- range $kind, $limit := $resources.limits }}
{{- $request := get ($resources.requests | default dict) $kind | default 0 }}
{{- if gt (include "hypersync.amount" $request | float64) (include "hypersync.amount" $limit | float64) }}
{{- fail (printf "%s.requests.%s is %v, which is above the limit of %v. Raise %s.limits.%s." $path $kind $request $limit $path $kind) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $key, $own := include "hypersync.selector" (list . "hypersync") | fromJson }}
{{- if ne (dig $key $own ($.Values.podLabels | default dict) | toString) $own }}
{{- fail (printf "Remove %s from podLabels, because the chart selects its pods by that label." $key) }}
{{- end }}
{{- end }}
{{- range $key, $_ := .Values.podAnnotations }}
{{- if regexMatch "^(hypersync/(settings|record)|kubectl.kubernetes.io/default-container)$" $key }}
{{- if ne (toString $_) "node" }}{{ fail (printf "Remove %s from podAnnotations, because the chart sets it." $key) }}{{ end }}
{{- end }}
{{- end }}
{{- $context := mergeOverwrite (deepCopy .Values.podSecurityContext) .Values.securityContext }}
{{- if and $context.runAsNonRoot (eq (toString $context.runAsUser) "0") }}
{{- fail "runAsUser is 0, which runAsNonRoot forbids. Change one of them in podSecurityContext or securityContext." }}
{{- end }}
{{- if and .Values.serviceAccount.annotations (or .Values.serviceAccount.name (not (or .Values.rollout.job .Values.endpointSlices))) }}
{{- fail "The chart creates no account with these values. Put serviceAccount.annotations on your own account, which serviceAccount.name names." }}
{{- end }}
{{- if and .Values.service.enabled .Values.service.loadBalancerSourceRanges (ne .Values.service.type "LoadBalancer") }}
{{- fail "service.loadBalancerSourceRanges needs service.type=LoadBalancer." }}
{{- end }}
{{- end }}

{{/* A quantity of Kubernetes, such as 500m or 1Gi, as a plain number. */}}
{{- define "hypersync.amount" -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- $amount := toString . | trimSuffix $unit | float64 }}
{{- $power := get (dict "n" -3 "u" -2 "m" -1 "k" 1 "K" 1 "M" 2 "G" 3 "T" 4 "P" 5 "E" 6) (trimSuffix "i" $unit) | default 0 }}
{{- range until $power }}{{ $amount = mulf $amount (ternary 0.001 (ternary 1024 1000 (hasSuffix "i" $unit)) (lt $power 0)) }}{{ end }}
{{- $amount }}
{{- end }}
