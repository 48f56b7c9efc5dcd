generatorName: java
library: native
invokerPackage: licenses
apiPackage: licenses.api
modelPackage: licenses.model
additionalProperties:
  # Later releases add error codes and kinds of events.
  enumUnknownDefaultCase: true
globalProperties:
  apiDocs: false
  apiTests: false
  modelDocs: false
  modelTests: false
