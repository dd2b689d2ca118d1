/// The default roles, under the names that Kubernetes documents.
///
/// An unindented line starts a ClusterRole, or a Role if it has the form `NAMESPACE/NAME`.
/// A rule is `VERBS GROUP RESOURCE... [=NAME...]`, where the group `core` is the empty one, `url`
/// introduces paths, and a final `.` means `.k8s.io`. `read`, `edit` and `write` are verb sets.
/// `bind KIND NAME...` adds a binding. `into X` and `aggregate` are the two ends of aggregation.
let bootstrapTable: String = """
    cluster-admin
      * * *
      * url *
      bind Group system:masters
    admin
      aggregate
    edit
      aggregate
      into admin
    view
      aggregate
      into edit
    system:aggregate-to-admin
      into admin
      read,write rbac.authorization. roles rolebindings
      create authorization. localsubjectaccessreviews
    system:aggregate-to-edit
      into edit
      read,write core secrets pods/attach pods/exec pods/portforward pods/proxy services/proxy
      write core configmaps events persistentvolumeclaims pods serviceaccounts services
      write core replicationcontrollers replicationcontrollers/scale
      create core pods/eviction serviceaccounts/token
      impersonate core serviceaccounts
      write apps daemonsets deployments replicasets statefulsets
      write apps deployments/scale replicasets/scale statefulsets/scale
      write autoscaling horizontalpodautoscalers
      write batch cronjobs jobs
      read,write coordination. leases
      write events. events
      write networking. ingresses networkpolicies
      write policy poddisruptionbudgets
      write resource. resourceclaims resourceclaimtemplates
    system:aggregate-to-view
      into view
      read core bindings configmaps endpoints events limitranges serviceaccounts
      read core namespaces namespaces/status pods pods/log pods/status services services/status
      read core persistentvolumeclaims persistentvolumeclaims/status
      read core replicationcontrollers replicationcontrollers/scale replicationcontrollers/status
      read core resourcequotas resourcequotas/status
      read apps controllerrevisions daemonsets deployments replicasets statefulsets
      read apps daemonsets/status deployments/status replicasets/status statefulsets/status
      read apps deployments/scale replicasets/scale statefulsets/scale
      read autoscaling horizontalpodautoscalers horizontalpodautoscalers/status
      read batch cronjobs cronjobs/status jobs jobs/status
      read discovery. endpointslices
      read events. events
      read networking. ingresses ingresses/status networkpolicies
      read policy poddisruptionbudgets poddisruptionbudgets/status
      read resource. resourceclaims resourceclaims/status resourceclaimtemplates
    system:public-info-viewer
      get url /healthz /livez /readyz /version /version/
      bind Group system:authenticated system:unauthenticated
    system:discovery
      get url /api /api/* /apis /apis/* /openapi /openapi/*
      get url /healthz /livez /readyz /version /version/
      bind Group system:authenticated
    system:basic-user
      create authentication. selfsubjectreviews
      create authorization. selfsubjectaccessreviews selfsubjectrulesreviews
      bind Group system:authenticated
    system:monitoring
      get url /healthz /healthz/* /livez /livez/* /readyz /readyz/* /metrics /metrics/slis
      get core nodes/metrics
      bind Group system:monitoring
    system:service-account-issuer-discovery
      get url /.well-known/openid-configuration /.well-known/openid-configuration/
      get url /openid/v1/jwks /openid/v1/jwks/
      bind Group system:serviceaccounts
    system:auth-delegator
      create authentication. tokenreviews
      create authorization. subjectaccessreviews
    martlet:node-certificates
      create,read certificates. certificatesigningrequests
      create certificates. certificatesigningrequests/selfnodeclient
      bind Group system:nodes
    martlet:kubelet-bootstrap
      create,read certificates. certificatesigningrequests
      create certificates. certificatesigningrequests/nodeclient
      bind Group system:bootstrappers:kubeadm:default-node-token
    martlet:history-reader
      use martlet.io history
    martlet:aggregated-metrics-reader
      into view
      read metrics. pods nodes
    system:node-bootstrapper
      create,read certificates. certificatesigningrequests
    system:certificates.k8s.io:certificatesigningrequests:nodeclient
      create certificates. certificatesigningrequests/nodeclient
    system:certificates.k8s.io:certificatesigningrequests:selfnodeclient
      create certificates. certificatesigningrequests/selfnodeclient
    system:certificates.k8s.io:kube-apiserver-client-approver
      approve certificates. signers =kubernetes.io/kube-apiserver-client
    system:certificates.k8s.io:kube-apiserver-client-kubelet-approver
      approve certificates. signers =kubernetes.io/kube-apiserver-client-kubelet
    system:certificates.k8s.io:kubelet-serving-approver
      approve certificates. signers =kubernetes.io/kubelet-serving
    system:kubelet-api-admin
      proxy,read core nodes
      * core nodes/configz nodes/healthz nodes/log nodes/metrics nodes/pods nodes/proxy nodes/stats
      bind User kube-apiserver-kubelet-client
    system:node-problem-detector
      get core nodes
      patch core nodes/status
      create,patch,update core,events. events
    system:node-proxier
      read core nodes
      list,watch core endpoints services
      list,watch discovery. endpointslices
      list,watch networking. servicecidrs
      create,patch,update core,events. events
      bind User system:kube-proxy
    system:kube-aggregator
      read core endpoints services
    system:kube-dns
      list,watch core endpoints services
    system:persistent-volume-provisioner
      create,delete,read core persistentvolumes
      read,update core persistentvolumeclaims
      read storage. storageclasses
      watch core events
      create,patch,update core,events. events
    system:kube-scheduler
      read core namespaces nodes persistentvolumeclaims persistentvolumes pods
      read core replicationcontrollers services
      create core bindings pods/binding
      delete core pods
      patch,update core pods/status
      update core pods/finalizers
      read apps replicasets statefulsets
      read policy poddisruptionbudgets
      read storage. csidrivers csinodes csistoragecapacities volumeattachments
      read resource. deviceclasses resourceslices
      edit,read resource. resourceclaims resourceclaims/binding resourceclaims/status
      create,delete resource. resourceclaims
      create coordination. leases
      read,update coordination. leases =kube-scheduler
      create authentication. tokenreviews
      create authorization. subjectaccessreviews
      create,patch,update core,events. events
      bind User system:kube-scheduler
    system:volume-scheduler
      patch,read,update core persistentvolumeclaims persistentvolumes
      read storage. storageclasses
      bind User system:kube-scheduler
    system:kube-controller-manager
      list,watch * *
      get core configmaps namespaces
      create,get,update core secrets serviceaccounts
      delete core secrets
      create core serviceaccounts/token
      create coordination. leases
      get,update coordination. leases =kube-controller-manager
      create authentication. tokenreviews
      create authorization. subjectaccessreviews
      create,patch,update core,events. events
      bind User system:kube-controller-manager
    kube-system/extension-apiserver-authentication-reader
      read core configmaps =extension-apiserver-authentication
      bind User system:kube-controller-manager system:kube-scheduler
    """
