{{- define "lts.labels" -}}
{ app.kubernetes.io/name: lts, app.kubernetes.io/component: {{ . }} }
{{- end }}

{{/* A value as the text of a variable. `quote` alone would write a large number as 5e+06. */}}
{{- define "lts.text" -}}
{{ kindIs "string" . | ternary . (toJson .) | quote }}
{{- end }}

{{- define "lts.workerName" -}}
{{ .name | default (printf "task-tracker-%s" (regexReplaceAll "[^a-z0-9]+" (required "workers: an entry has no group" .group | lower) "-")) }}
{{- end }}

{{- define "lts.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ include "lts.labels" .name }}
{{- end }}

{{/*
The selector, the pod and the disk of a workload. Takes root, name, command, values (those of the service), access (tracker,
gateway or worker) and env; optionally port (gRPC), httpPort, stopSeconds and balanced (behind a Service with one address).
*/}}
{{- define "lts.workload" -}}
{{- $all := .root.Values }}
{{- $keys := list }}
{{- if eq .command "job-tracker" }}{{ $keys = append $keys "password" }}{{ end }}
{{- /* The login allows every change of the registry, so pods that run jobs use only LTS_TRACKERS. */}}
{{- if and (eq $all.registry "zookeeper") $all.zookeeper.login (has .command (list "job-tracker" "job-client")) }}
{{- $keys = append $keys "zookeeper-login" }}
{{- $_ := merge .env (dict "LTS_ZOOKEEPER" $all.zookeeper.servers "LTS_ZOOKEEPER_LOGIN" "/secrets/zookeeper-login") }}
{{- end }}
{{- range $name, $_ := .env }}
{{- /* checks.yaml has better advice for LTS_SHUTDOWN_GRACE. */}}
{{- if and (hasKey $all.settings $name) (ne $name "LTS_SHUTDOWN_GRACE") }}
{{- fail (printf "settings.%s would have no effect on %s; use the values or the settings of the service that you mean" $name $.name) }}
{{- end }}
{{- end }}
{{- /* Running pods learn of other JobTrackers by themselves, and a restart would cut off their jobs. */}}
{{- $settings := regexReplaceAll ",job-tracker-[0-9]+.job-tracker:7401" (include (print .root.Template.BasePath "/settings.yaml") .root) "" -}}
selector:
  matchLabels: {{ include "lts.labels" .name }}
template:
  metadata:
    {{- /* The labels of the selector take precedence. */}}
    {{- if .values.podLabels }}
    labels: {{ merge (include "lts.labels" .name | fromYaml) .values.podLabels | toJson }}
    {{- else }}
    labels: {{ include "lts.labels" .name }}
    {{- end }}
    annotations: {{ merge (dict "checksum/settings" (sha256sum $settings)) (.values.podAnnotations | default dict) | toJson }}
  spec:
    terminationGracePeriodSeconds: {{ .stopSeconds | default 30 }}
    automountServiceAccountToken: false
    enableServiceLinks: false
    {{- with $all.image.pullSecrets }}
    imagePullSecrets:
      {{- range . }}
      - name: {{ quote . }}
      {{- end }}
    {{- end }}
    securityContext: {{- toYaml $all.podSecurityContext | nindent 6 }}
    {{- with pick .values "serviceAccountName" "nodeSelector" "tolerations" "affinity" "priorityClassName" "topologySpreadConstraints" "initContainers" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- if not (hasKey .values "topologySpreadConstraints") }}
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {{ include "lts.labels" .name }}
    {{- end }}
    containers:
      - name: {{ .command }}
        image: {{ .values.image | default (printf "%s:%s" $all.image.repository ($all.image.tag | default .root.Chart.AppVersion | toString)) }}
        args: [{{ .command }}]
        envFrom:
          - configMapRef: { name: lts-settings }
          {{- with .values.envFrom }}{{ toYaml . | nindent 10 }}{{ end }}
        env:
          - name: POD_NAME
            valueFrom: { fieldRef: { fieldPath: metadata.name } }
          - name: POD_NAMESPACE
            valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          {{- range $name, $value := mergeOverwrite (dict "LTS_NODE_ID" "$(POD_NAME)") .env (.values.settings | default dict) }}
          - { name: {{ $name }}, value: {{ include "lts.text" $value }} }
          {{- end }}
          {{- if and $all.access.enabled $all.monitoring.enabled }}
          - name: LTS_METRICS_TOKEN
            valueFrom: { secretKeyRef: { name: {{ $all.existingSecret }}, key: metrics-token } }
          {{- end }}
        {{- if .balanced }}
        # A pod is removed from its Service only while it is already stopping.
        lifecycle:
          preStop:
            exec: { command: [sleep, "5"] }
        {{- end }}
        ports:
          {{- with .port }}
          - { name: grpc, containerPort: {{ . }} }
          {{- end }}
          {{- with .httpPort }}
          - { name: http, containerPort: {{ . }} }
          {{- end }}
          - { name: metrics{{ if and $all.access.enabled (ne .access "worker") }}-tls{{ end }}, containerPort: 7490 }
          - { name: probes, containerPort: 7491 }
        startupProbe:
          httpGet: { path: /healthz, port: probes }
          periodSeconds: 2
          failureThreshold: 60
        livenessProbe:
          httpGet: { path: /healthz, port: probes }
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 3
        readinessProbe:
          httpGet: { path: /readyz, port: probes }
          periodSeconds: 2
          timeoutSeconds: 2
        resources: {{- toYaml .values.resources | nindent 10 }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: { drop: [ALL] }
        volumeMounts:
          - { name: data, mountPath: /data }
          - { name: tmp, mountPath: /tmp }
          {{- if $keys }}
          - { name: secrets, mountPath: /secrets, readOnly: true }
          {{- end }}
          {{- if $all.access.enabled }}
          - { name: access, mountPath: /access, readOnly: true }
          {{- end }}
          {{- with .values.volumeMounts }}{{ toYaml . | nindent 10 }}{{ end }}
      {{- with .values.sidecars }}{{ toYaml . | nindent 6 }}{{ end }}
    volumes:
      - name: tmp
        emptyDir: { sizeLimit: 100Mi }
      {{- if not .values.storage }}
      - name: data
        emptyDir: { sizeLimit: 100Mi }
      {{- end }}
      {{- if $keys }}
      - name: secrets
        secret:
          secretName: {{ $all.existingSecret }}
          items:
            {{- range $keys }}
            - { key: {{ . }}, path: {{ . }} }
            {{- end }}
      {{- end }}
      {{- if $all.access.enabled }}
      - name: access
        secret: { secretName: {{ .values.accessSecret | default (get $all.access.secrets .access) }} }
      {{- end }}
      {{- with .values.volumes }}{{ toYaml . | nindent 6 }}{{ end }}
{{- with .values.storage }}
volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      {{- with $.values.storageClass }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources:
        requests: { storage: {{ . }} }
{{- end }}
{{- end }}
