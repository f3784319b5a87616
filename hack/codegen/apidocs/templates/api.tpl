{{- define "gvList" -}}
<!-- Generated from api/v1alpha1 by make generate. Do not edit. -->

# API reference
{{ range . }}
All kinds are namespaced and belong to `{{ .GroupVersionString }}`. `kubectl explain` shows the same descriptions.
For rejected values, see [validation errors](validation.md).
{{ $gv := . }}
{{- range .SortedKinds }}
- {{ $gv.TypeForKind . | markdownRenderTypeLink }}
{{- end }}
{{ range .SortedTypes }}{{ if markdownShouldRenderType . }}{{ template "type" . }}{{ end }}{{ end }}
{{- end }}
{{- end -}}

{{- define "type" }}
## {{ .Name }}

{{ template "text" .Doc }}
{{ if .References }}
Used in: {{ range $i, $r := .SortedReferences }}{{ if $i }}, {{ end }}{{ markdownRenderTypeLink $r }}{{ end }}.
{{ end }}
{{- if .Members }}
| Field | Type | Description | Constraints |
|---|---|---|---|
{{- range .Members }}{{ if ne .Name "metadata" }}
| `{{ .Name }}` | {{ template "fieldType" . }} | {{ template "text" .Doc }} | {{ template "constraints" . }} |
{{- end }}{{ end }}
{{ end }}
{{- if and .EnumValues (index .EnumValues 0).Doc }}
| Value | Description |
|---|---|
{{- range .EnumValues }}
| `{{ .Name }}` | {{ template "text" .Doc }} |
{{- end }}
{{ end }}
{{- end }}

{{- define "text" -}}
{{ . | trim | replace "\n" " " | replace "<" "&lt;" | replace "|" "\\|" | replace "*" "\\*" }}
{{- end }}

{{- define "fieldType" -}}
{{ if eq .Type.String "[]byte" }}string (base64){{ else }}{{ markdownRenderType .Type }}{{ end }}
{{- end }}

{{- /* A field is required unless it is marked optional or has a default. That does not hold for spec and status. */}}
{{- define "constraints" -}}
{{ $shown := list }}
{{- $optional := or .Default (contains "Optional" (join " " .Validation)) (has .Name (list "spec" "status")) }}
{{- if not $optional }}{{ $shown = list "Required" }}{{ end }}
{{- range .Validation }}{{ if not (regexMatch "^(Optional|Required)" .) }}{{ $shown = append $shown . }}{{ end }}{{ end }}
{{- join ", " $shown }}
{{- end }}
