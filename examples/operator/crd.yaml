apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: greetings.example.com
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Greeting, plural: greetings}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Message, type: string, jsonPath: .status.message}
    schema:
      openAPIV3Schema:
        description: A message that the operator publishes in a ConfigMap.
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [recipient]
            properties:
              salutation: {type: string, default: Hello, maxLength: 32}
              recipient: {type: string, maxLength: 64}
            x-kubernetes-validations:
            - rule: self.recipient.trim() != ''
              message: the recipient must not be blank
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
