{{/* The role of each client, as JSON. */}}
{{- define "hypersync.clients" -}}
{{- $clients := dict }}
{{- if and .Values.podMonitor.enabled (not .Values.podMonitor.credentialsSecret) }}{{ $_ := set $clients "metrics" "read" }}{{ end }}
{{- range $client, $given := .Values.clients }}
{{- $role := $given }}
{{- if kindIs "map" $given }}{{ $role = $given.role }}{{ end }}
{{- if ne $role "none" }}{{ $_ := set $clients $client $role }}{{ end }}
{{- end }}
{{- toJson $clients }}
{{- end }}

{{/* Takes a dict with optional labels and annotations, and returns both as JSON in which every value is a string. */}}
{{- define "hypersync.marks" -}}
{{- $marks := dict "labels" (dict) "annotations" (dict) }}
{{- range $field, $entries := $marks }}
{{- range $key, $value := get $ $field | default dict }}
{{- $_ := set $entries $key (ternary $value (toJson $value) (kindIs "string" $value)) }}
{{- end }}
{{- end }}
{{- toJson $marks }}
{{- end }}

{{- define "hypersync.commonMarks" -}}
{{- include "hypersync.marks" (dict "labels" .Values.commonLabels "annotations" .Values.commonAnnotations) }}
{{- end }}

{{/* The namespaces, labels and annotations of each client other than the default one, as JSON. */}}
{{- define "hypersync.ownClients" -}}
{{- $clients := dict }}
{{- range $client, $given := .Values.clients }}
{{- $details := ternary $given (dict "role" $given) (kindIs "map" $given) }}
{{- $isDefault := and (eq $client "admin") (eq $details.role "admin") (not (or $details.namespaces $details.labels $details.annotations)) }}
{{- if not (or $isDefault (eq $details.role "none")) }}
{{- $_ := set $clients $client (set (include "hypersync.marks" $details | fromJson) "namespaces" ($details.namespaces | default list)) }}
{{- end }}
{{- end }}
{{- toJson $clients }}
{{- end }}

{{/* SecretSettings of owned.ts in the rollout package, as JSON. */}}
{{- define "hypersync.secretSettings" -}}
{{- $settings := include "hypersync.commonMarks" . | fromJson }}
{{- $_ := set $settings "service" (include "hypersync.service" .) }}
{{- $_ := set $settings "hasEtcd" (.Values.etcd.enabled | default false) }}
{{- set $settings "clients" (include "hypersync.ownClients" . | fromJson) | toJson }}
{{- end }}

{{/* Refuses clients that would get no Secret, and metadata that Kubernetes would refuse when the rollout writes it. */}}
{{- define "hypersync.clientChecks" -}}
{{- $clients := include "hypersync.ownClients" . | fromJson }}
{{- $generates := include "hypersync.mayGenerate" . }}
{{- if and $generates $clients }}
{{- $own := lookup "v1" "Secret" .Release.Namespace .Values.identitiesSecret | dig "data" dict }}
{{- $generates = not (hasKey $own (print (include "hypersync.name" .) "-0.node.yaml")) }}
{{- end }}
{{- $word := "[A-Za-z0-9]([\\w.-]{0,61}[A-Za-z0-9])?" }}
{{- $keyPattern := printf "^([a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?%s$" $word }}
{{- range $client, $details := $clients }}
{{- if not $generates }}
{{- $cause := ternary "your own identitiesSecret" "rollout.job=false" $.Values.rollout.job }}
{{- fail (printf "With %s, the chart cannot issue the client %s. Remove it from the value clients." $cause $client) }}
{{- end }}
{{- range $key := keys $details.labels $details.annotations | sortAlpha }}
{{- if not (regexMatch $keyPattern $key) }}{{ fail (printf "clients.%s: %q is not a valid key of a label or an annotation." $client $key) }}{{ end }}
{{- end }}
{{- range $key, $value := $details.labels }}
{{- if not (regexMatch (printf "^(%s)?$" $word) $value) }}{{ fail (printf "clients.%s: %q is not a valid value of the label %s." $client $value $key) }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Refuses a name that is taken, before anything is installed. Without a cluster to ask, the rollout does that. */}}
{{- define "hypersync.ownerChecks" -}}
{{- $name := include "hypersync.name" . }}
{{- $kinds := ternary (dict "cluster" "ConfigMap") (dict) .Values.rollout.job }}
{{- if include "hypersync.mayGenerate" . }}
{{- $own := lookup "v1" "Secret" .Release.Namespace .Values.identitiesSecret | dig "data" dict }}
{{- if not (hasKey $own (print $name "-0.node.yaml")) }}
{{- $_ := merge $kinds (dict "authority" "Secret" "members" "Secret") }}
{{- range $client, $_ := include "hypersync.clients" . | fromJson }}{{ $_ := set $kinds (print "client-" $client) "Secret" }}{{ end }}
{{- end }}
{{- end }}
{{- range $suffix, $kind := $kinds }}
{{- with lookup "v1" $kind $.Release.Namespace (print $name "-" $suffix) }}
{{- $isRelease := eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "hypersync" }}
{{- $instance := dig "metadata" "labels" "app.kubernetes.io/instance" "" . }}
{{- if not (and $isRelease (eq $instance $name)) }}
{{- $other := ternary (print "the release " $instance) "another application" (and $isRelease (ne $instance "")) }}
{{- $remedy := ternary "Rename the client." "Set fullnameOverride." (hasPrefix "client-" $suffix) }}
{{- fail (printf "The %s %s belongs to %s. %s" $kind .metadata.name $other $remedy) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
