{{- /* Renders nothing. It checks extraVolumes and extraVolumeMounts against the pod that the StatefulSet really has. */}}
{{- include "hypersync.defaults" . -}}
{{- if or .Values.extraVolumes .Values.extraVolumeMounts }}
{{- $set := (include (print .Template.BasePath "/statefulset.yaml") . | fromYaml).spec }}
{{- $pod := $set.template.spec }}
{{- $volumes := list }}
{{- range $set.volumeClaimTemplates }}{{ $volumes = append $volumes .metadata.name }}{{ end }}
{{- range $pod.volumes }}
{{- if has .name $volumes }}{{ fail (printf "The pods already have a volume named %s. Give it another name in extraVolumes." .name) }}{{ end }}
{{- $volumes = append $volumes .name }}
{{- end }}
{{- range $container := concat $pod.initContainers $pod.containers }}
{{- $paths := list }}
{{- range .volumeMounts }}
{{- if not (has .name $volumes) }}{{ fail (printf "extraVolumeMounts names the volume %s, which extraVolumes lacks." .name) }}{{ end }}
{{- $path := clean .mountPath }}
{{- if has $path $paths }}{{ fail (printf "The container %s already has a mount at %s. Choose another mountPath in extraVolumeMounts." $container.name $path) }}{{ end }}
{{- $paths = append $paths $path }}
{{- end }}
{{- end }}
{{- end }}
