{{/* The Volume of record.ts in the rollout package for each claim template, as JSON. */}}
{{- define "hypersync.volumes" -}}
{{- $volumes := dict }}
{{- range $volume := list "installation" "data" }}
{{- $class := get $.Values.storage (print $volume "ClassName") | default $.Values.storage.className | default "" }}
{{- $_ := set $volumes $volume (dict "size" (get $.Values.storage $volume) "className" $class) }}
{{- end }}
{{- toJson $volumes }}
{{- end }}

{{/* Takes a size such as 8Gi, and returns it in MiB. The result is 0 for a unit that the values cannot have. */}}
{{- define "hypersync.mebibytes" -}}
{{- mul (regexFind "^[0-9]+" .) (get (dict "Mi" 1 "Gi" 1024 "Ti" 1048576) (regexFind "[A-Za-z]*$" .) | default 0) }}
{{- end }}

{{/*
Kubernetes forbids changing a claim template. So an installed template keeps its size, and the rollout expands the claims
that are made from it.
*/}}
{{- define "hypersync.claimTemplates" }}
{{- $name := include "hypersync.name" . }}
{{- $installed := dict }}
{{- range lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "volumeClaimTemplates" list }}
{{- $_ := set $installed .metadata.name .spec }}
{{- end }}
{{- $recreate := printf "run kubectl delete statefulset %s --cascade=orphan, upgrade again, and replace the volumes one at a time." $name }}
{{- range $volume := list "installation" "data" }}
{{- $wanted := get (include "hypersync.volumes" $ | fromJson) $volume }}
{{- $size := $wanted.size }}
{{- with get $installed $volume }}
{{- if ne (.storageClassName | default "") $wanted.className }}
{{- fail (printf "Kubernetes cannot change the class of the %s volumes from %q to %q. To move them, %s" $volume (.storageClassName | default "") $wanted.className $recreate) }}
{{- end }}
{{- $before := include "hypersync.installedSettings" $ | fromJson | dig "volumes" $volume "size" .resources.requests.storage }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "%s-%s-0" $volume $name) }}
{{- $present := dig "spec" "resources" "requests" "storage" .resources.requests.storage $claim }}
{{- $least := min (include "hypersync.mebibytes" $before) (include "hypersync.mebibytes" $present) }}
{{- if lt (include "hypersync.mebibytes" $size | int64) $least }}
{{- fail (printf "Kubernetes cannot shrink the %s volumes from %s to %s. Set storage.%s to %s, or %s" $volume $present $size $volume $present $recreate) }}
{{- end }}
{{- if $.Values.rollout.job }}{{ $size = .resources.requests.storage }}{{ end }}
{{- end }}
    # The API server adds apiVersion and kind, and Argo CD would report that as a difference.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: {{ $volume }} }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $wanted.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ $size }} } }
{{- end }}
{{- end }}
