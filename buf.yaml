version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
  # Written elsewhere; their names are fixed.
  ignore:
    - proto/google
    - proto/grpc
    - proto/hosted
  except:
    # Request messages are named after the service's subject (KvPutRequest), and answers that carry
    # nothing but a revision are shared.
    - RPC_REQUEST_RESPONSE_UNIQUE
    - RPC_REQUEST_STANDARD_NAME
    - RPC_RESPONSE_STANDARD_NAME
    - PACKAGE_DIRECTORY_MATCH
breaking:
  use:
    - FILE
