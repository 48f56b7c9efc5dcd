generatorName: java
library: native
invokerPackage: licenses
apiPackage: licenses.api
modelPackage: licenses.model
additionalProperties:
  # An unknown value of an enum does not fail the whole reply.
  enumUnknownDefaultCase: true
globalProperties:
  apiDocs: false
  apiTests: false
  modelDocs: false
  modelTests: false
