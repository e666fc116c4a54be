{{/* Refuses a schedule that hypersync backups schedule would refuse, which the pods could report only in their logs. */}}
{{- define "hypersync.scheduleChecks" -}}
{{- with .Values.backups }}
{{- if and .at (regexMatch "^[0-9]+[mh]$" .every) }}
{{- $minutes := mul (regexFind "^[0-9]+" .every | atoi) (ternary 60 1 (hasSuffix "h" .every)) }}
{{- if and (mod 1440 $minutes) (mod $minutes 1440) }}{{ fail "With backups.at, backups.every must divide a day, such as 6h, or be a number of days." }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
