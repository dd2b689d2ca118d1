apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: machines.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Machine, plural: machines, shortNames: [mc], categories: [all]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources:
      status: {}
      scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size}
    selectableFields: [{jsonPath: .spec.mode}]
    additionalPrinterColumns:
    - {name: Size, type: integer, jsonPath: .spec.size}
    - {name: Web, type: string, priority: 1, jsonPath: '.spec.ports[?(@.name=="web")].port'}
    - {name: Tags, type: string, jsonPath: .spec.tags}
    schema:
      openAPIV3Schema:
        type: object
        x-kubernetes-validations: [{rule: "self.metadata.name.startsWith('m')"}]
        properties:
          spec:
            type: object
            required: [size]
            x-kubernetes-validations:
            - {rule: self.size <= self.size__dash__max, fieldPath: .size}
            - {rule: self.mode == oldSelf.mode, message: is immutable, reason: FieldValueForbidden}
            properties:
              size: {type: integer, minimum: 1, maximum: 100}
              size-max: {type: integer, default: 3}
              ratio: {type: number, multipleOf: 0.5}
              mode: {type: string, enum: [fast, other], default: fast}
              note: {type: string, nullable: true, minLength: 1, maxLength: 8, pattern: '^[a-z]*$'}
              since:
                type: string
                format: date-time
                x-kubernetes-validations: [{rule: self.getFullYear() > 2000}]
              limits:
                type: object
                maxProperties: 4
                additionalProperties:
                  x-kubernetes-int-or-string: true
                  x-kubernetes-validations:
                  - rule: "type(self) == int ? self > 0 : isQuantity(self)"
                    messageExpression: "'not a quantity'"
              tags: {type: array, x-kubernetes-list-type: set, minItems: 2, items: {type: string}}
              ports:
                type: array
                maxItems: 8
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [name]
                x-kubernetes-validations:
                - rule: self.all(a, self.exists_one(b, a.port == b.port))
                items:
                  type: object
                  required: [name]
                  properties: {name: {type: string}, port: {type: integer, default: 80}}
              source:
                type: object
                x-kubernetes-map-type: atomic
                oneOf: [{required: [url]}, {required: [path]}]
                properties: {url: {type: string, format: uri}, path: {type: string}}
              free: {x-kubernetes-preserve-unknown-fields: true}
              template:
                type: object
                x-kubernetes-embedded-resource: true
                x-kubernetes-preserve-unknown-fields: true
          status:
            type: object
            properties: {size: {type: integer}, phase: {type: string, enum: [Ready]}}
  - name: v2beta1
    served: true
    storage: false
    schema:
      openAPIV3Schema:
        type: object
        properties: {spec: {type: object, properties: {size: {type: integer}}}}
---
apiVersion: example.com/v1
kind: Machine
metadata: {name: main, labels: {a: b}}
spec:
  size: 3
  ratio: 1.5
  mode: fast
  note: text
  since: "2001-01-01T00:00:00Z"
  limits: {cpu: 2, memory: 1Gi}
  tags: [a, other]
  ports: [{name: web}, {name: other, port: 79}]
  source: {url: "https://example.com/a"}
  free: {a: {b: [1, {c: true}]}, d: e}
  template: {apiVersion: v1, kind: Pod, metadata: {name: p, labels: {a: b}}, spec: {x: 1}}
status: {size: 1, phase: Ready}
---
apiVersion: example.com/v2beta1
kind: Machine
metadata: {name: minimal}
spec: {size: 1, undeclared: true}
