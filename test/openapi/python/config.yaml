# Without these the generator leaves out the replies whose types it does not know.
content_type_overrides:
  application/jose: text/plain
  application/jsonl: text/plain
  application/yaml: text/plain
  application/pdf: application/octet-stream
  multipart/mixed: application/octet-stream
# Its from_dict would have one variable for the object and for the member `fingerprint`.
class_overrides:
  Fingerprint: { class_name: Installation, module_name: installation }
