# Generates the stubs for Go and Java into gen/ of the current folder:
#
#   buf generate PROTO_FOLDER --template PROTO_FOLDER/buf.gen.yaml
#
# The plugins and protoc must be on the PATH. For one language, copy this file and delete the plugins of the other.
version: v2
managed:
  # Java gets one class for each message, such as lts.v1.Job.
  enabled: true
  override:
    - file_option: java_package
      value: lts.v1
    # Go gets one package that imports no other of its own, so it works in any module: import "MODULE/gen/go/lts/v1".
    - file_option: go_package
      value: gen/go/lts/v1;ltsv1
plugins:
  - local: protoc-gen-go
    out: gen/go
    opt: paths=source_relative
  - local: protoc-gen-go-grpc
    out: gen/go
    opt: paths=source_relative
  - protoc_builtin: java
    out: gen/java
  - local: protoc-gen-grpc-java
    out: gen/java
