{{- define "console.labels" -}}
app.kubernetes.io/name: ottla-console
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The CLI's profiles.json, with one profile for each cluster. */}}
{{- define "console.profiles" -}}
{{- $profiles := dict }}
{{- range $name, $cluster := .Values.clusters }}
{{- $properties := dict }}
{{- range $key, $value := $.Values.oidc }}
{{- $_ := set $properties (print "console.oidc." $key) (include "console.text" $value) }}
{{- end }}
{{- range $key, $value := $cluster }}
{{- $_ := set $properties $key (include "console.text" $value) }}
{{- end }}
{{- if not (or $.Values.usersKey (hasKey $properties "console.oidc.issuer")) }}
{{- fail (printf "cluster %s needs a login: set oidc or usersKey" $name) }}
{{- end }}
{{- $_ := set $profiles $name $properties }}
{{- end }}
{{- toJson (dict "current" nil "profiles" $profiles) }}
{{- end }}

{{/* Helm would print a large number in scientific notation. */}}
{{- define "console.text" -}}
{{- if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}
