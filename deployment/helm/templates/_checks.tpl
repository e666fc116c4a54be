{{/* Refuses values that cannot work. What it looks up in the cluster never changes the manifests. */}}
{{- define "hypersync.checks" -}}
{{- $name := include "hypersync.name" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) }}
{{- fail "The name must start with a letter, and have at most 52 characters and no dot. Set fullnameOverride." }}
{{- end }}
{{- if and .Values.license .Values.licenseSecret }}{{ fail "Set either license or licenseSecret." }}{{ end }}
{{- $license := .Values.license | default "" | trim }}
{{- if and (regexMatch "^eyJ[\\w.-]{200,}$" $license) (not (regexMatch "\\.[\\w-]{86}$" $license)) }}
{{- fail "The value license is not a complete license. Get the file from your vendor again." }}
{{- end }}
{{- if and .Values.restore.backup (not (or .Values.restore.from .Values.backups.to)) }}{{ fail "restore.backup needs restore.from or backups.to." }}{{ end }}
{{- if and .Values.restore.backup (not .Values.rollout.job) }}{{ fail "restore.backup needs rollout.job." }}{{ end }}
{{- range $place := list .Values.backups.to .Values.restore.from | compact }}
{{- $isMounted := false }}
{{- range $.Values.extraVolumeMounts }}{{ if hasPrefix (print (clean .mountPath) "/") (print $place "/") }}{{ $isMounted = true }}{{ end }}{{ end }}
{{- if and (hasPrefix "/" $place) (not $isMounted) }}{{ fail (printf "The folder %s of the backups is in none of extraVolumeMounts." $place) }}{{ end }}
{{- $isEncrypted := regexMatch "^(https://.|http://(localhost|127\\.[0-9.]+|\\[::1\\])([:/]|$))" ($.Values.backups.endpoint | default "") }}
{{- if not (or (hasPrefix "/" $place) $isEncrypted) }}{{ fail (printf "The bucket %s needs an https:// URL in backups.endpoint." $place) }}{{ end }}
{{- $mayHaveKeys := or $.Values.backups.credentialsSecret $.Values.extraEnv $.Values.extraEnvFrom $.Values.serviceAccount.name $.Values.serviceAccount.annotations }}
{{- $mayHaveIdentity := regexMatch "[.](amazonaws|amazonwebservices|blob)[.]|[.](api[.]aws|ic[.]gov|sgov[.]gov|adc-e[.]uk)([.:/]|$)" ($.Values.backups.endpoint | default "") }}
{{- if not (or (hasPrefix "/" $place) $mayHaveKeys $mayHaveIdentity) }}{{ fail (printf "The bucket %s needs backups.credentialsSecret." $place) }}{{ end }}
{{- end }}
{{- if not (include "hypersync.mayGenerate" .) }}
{{- if .Values.config }}{{ fail "With your own identitiesSecret, config belongs in its node.yaml files." }}{{ end }}
{{- if and .Values.podMonitor.enabled (not .Values.podMonitor.credentialsSecret) }}{{ fail "With your own identitiesSecret, set podMonitor.credentialsSecret." }}{{ end }}
{{- end }}
{{- include "hypersync.changeChecks" . }}
{{- end }}
