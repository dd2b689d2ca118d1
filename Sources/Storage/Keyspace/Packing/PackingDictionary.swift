package import Basics

/// Text that Kubernetes objects have in common, for Zstandard to refer to.
///
/// Part of keyspace format 5: with one byte changed, no packed chunk can be read.
package enum PackingDictionary {
    package static let bytes: Bytes = text.utf8.filter { $0 != UInt8(ascii: "\n") }

    private static let text: String = #"""
        {"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"","annotations":{"kubectl.kube
        rnetes.io/last-applied-configuration":"","meta.helm.sh/release-name":"","meta.helm.sh/re
        lease-namespace":""},"finalizers":["kubernetes.io/"],"labels":{"app.kubernetes.io/compon
        ent":"","app.kubernetes.io/instance":"","app.kubernetes.io/managed-by":"Helm","app.kuber
        netes.io/name":"","app.kubernetes.io/version":"","controller-revision-hash":"","stateful
        set.kubernetes.io/pod-name":"","batch.kubernetes.io/job-name":""}},"data":{/registry/min
        ions/{"kind":"Node","apiVersion":"v1","labels":{"kubernetes.io/hostname":"","kubernetes.
        io/os":"linux","kubernetes.io/arch":"amd64","topology.kubernetes.io/zone":""},"spec":{"p
        odCIDR":"","podCIDRs":[""]},"status":{"capacity":{"cpu":"","ephemeral-storage":"","memor
        y":"","pods":"110"},"allocatable":{"cpu":"","conditions":[{"type":"MemoryPressure","stat
        us":"False","lastHeartbeatTime":"","reason":"KubeletHasSufficientMemory","message":""},{
        "type":"DiskPressure"},{"type":"PIDPressure"}],"addresses":[{"type":"InternalIP","addres
        s":""}],"nodeInfo":{"machineID":"","bootID":"","kubeletVersion":"v1.","operatingSystem":
        "linux","architecture":"amd64","systemUUID":"","kernelVersion":"","osImage":"","containe
        rRuntimeVersion":"","kubeProxyVersion":""},"daemonEndpoints":{"kubeletEndpoint":{"Port":
        /registry/deployments/{"kind":"Deployment","apiVersion":"apps/v1","annotations":{"deploy
        ment.kubernetes.io/desired-replicas":"","deployment.kubernetes.io/max-replicas":"","depl
        oyment.kubernetes.io/revision":"1"},{"f:spec":{"f:progressDeadlineSeconds":{},"f:replica
        s":{},"f:revisionHistoryLimit":{},"f:selector":{},"f:strategy":{"f:rollingUpdate":{".":{
        },"f:maxSurge":{},"f:maxUnavailable":{}},"f:type":{}},"f:template":{"f:metadata":{"f:ann
        otations":{".":{},"f:status":{"f:availableReplicas":{},"f:fullyLabeledReplicas":{},"f:re
        adyReplicas":{},"f:replicas":{},"f:terminatingReplicas":{},"f:updatedReplicas":{},"f:las
        tUpdateTime":{},"spec":{"replicas":1,"selector":{"matchLabels":{"app":""}},"template":{"
        metadata":{"labels":{"strategy":{"type":"RollingUpdate","rollingUpdate":{"maxUnavailable
        ":"25%","maxSurge":"25%"}},"revisionHistoryLimit":10,"progressDeadlineSeconds":600},"rea
        son":"MinimumReplicasAvailable","message":"Deployment has minimum availability."},{"type
        ":"Progressing","reason":"NewReplicaSetAvailable"/registry/replicasets//registry/service
        s/endpoints/{"kind":"Endpoints","subsets":[{"addresses":[{"ip":"/registry/endpointslices
        /{"kind":"EndpointSlice","apiVersion":"discovery.k8s.io/v1","metadata":{"labels":{"endpo
        intslice.kubernetes.io/managed-by":"endpointslice-controller.k8s.io","kubernetes.io/serv
        ice-name":""},"addressType":"IPv4","endpoints":[{"addresses":["10."],"conditions":{"read
        y":true,"serving":true,"terminating":false},"targetRef":{"kind":"Pod","namespace":"","na
        me":"","uid":""},"nodeName":"","zone":""},{"addresses":["/registry/leases/kube-node-leas
        e/{"kind":"Lease","apiVersion":"coordination.k8s.io/v1","metadata":{"name":"","namespace
        ":"kube-node-lease","ownerReferences":[{"apiVersion":"v1","kind":"Node","name":"","f:spe
        c":{"f:holderIdentity":{},"f:leaseDurationSeconds":{},"f:renewTime":{}}}}]},"spec":{"hol
        derIdentity":"","leaseDurationSeconds":40,"renewTime":"/registry/events/{"kind":"Event",
        "apiVersion":"v1","metadata":{"name":"","fieldsType":"FieldsV1","fieldsV1":{"f:count":{}
        ,"f:firstTimestamp":{},"f:involvedObject":{},"f:lastTimestamp":{},"f:message":{},"f:reas
        on":{},"f:reportingComponent":{},"f:reportingInstance":{},"f:source":{"f:component":{},"
        f:host":{}},"f:type":{}}}]},"involvedObject":{"apiVersion":"v1","kind":"Pod","name":"","
        resourceVersion":"","fieldPath":"spec.containers{}"},"reason":"Scheduled","message":"Suc
        cessfully assigned ","source":{"component":"kubelet","host":""},"firstTimestamp":"","las
        tTimestamp":"","eventTime":"","action":"Binding","count":1,"type":"Normal","reportingCom
        ponent":"","reportingInstance":""}"command":["/bin/sh","-c"],"args":["--"],"envFrom":[{"
        secretRef":{"name":""}}],"valueFrom":{"secretKeyRef":{"name":"","key":""}},"configMapKey
        Ref":{"limits":{"livenessProbe":{"httpGet":{"path":"/healthz","port":,"scheme":"HTTP"},"
        initialDelaySeconds":,"timeoutSeconds":1,"periodSeconds":10,"successThreshold":1,"failur
        eThreshold":3},"readinessProbe":{"f:livenessProbe":{".":{},"f:failureThreshold":{},"f:ht
        tpGet":{".":{},"f:path":{},"f:port":{},"f:scheme":{}},"f:initialDelaySeconds":{},"f:peri
        odSeconds":{},"f:successThreshold":{},"f:timeoutSeconds":{}},"f:readinessProbe":{"f:args
        ":{},"f:command":{},"f:limits":{},"f:volumeMounts":{".":{},"k:{\"mountPath\":\"/\"}":{".
        ":{},"f:mountPath":{},"f:volumes":{"securityContext":{"capabilities":{"drop":["ALL"]},"r
        unAsUser":,"runAsNonRoot":true,"readOnlyRootFilesystem":true,"allowPrivilegeEscalation":
        false,"seccompProfile":{"type":"RuntimeDefault"}},"emptyDir":{},"persistentVolumeClaim":
        {"claimName":""},"affinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"matchExp
        ressions":[{"initContainers":[{"deletionTimestamp":"","deletionGracePeriodSeconds":30,"s
        tate":{"waiting":{"reason":"ContainerCreating"}},"terminated":{"exitCode":0,"reason":"Co
        mpleted","finishedAt":"","status":"False","reason":"ContainersNotReady","message":"conta
        iners with unready status: [/registry/pods/{"kind":"Pod","apiVersion":"v1","metadata":{"
        generateName":"","namespace":"","labels":{"app":"","pod-template-hash":""},"ownerReferen
        ces":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"","uid":"","controller":true,"
        blockOwnerDeletion":true}],"name":"","uid":"","creationTimestamp":"20","generation":1,"m
        anagedFields":[{"manager":"kube-controller-manager","operation":"Update","apiVersion":"v
        1","time":"20","fieldsType":"FieldsV1","fieldsV1":{"f:metadata":{"f:generateName":{},"f:
        labels":{".":{},"f:app":{},"f:pod-template-hash":{}},"f:ownerReferences":{".":{},"k:{\"u
        id\":\"\"}":{}}},"f:spec":{"f:containers":{"k:{\"name\":\"\"}":{".":{},"f:env":{".":{},"
        k:{\"name\":\"\"}":{".":{},"f:name":{},"f:value":{}}},"f:image":{},"f:imagePullPolicy":{
        },"f:name":{},"f:ports":{".":{},"k:{\"containerPort\":,\"protocol\":\"TCP\"}":{".":{},"f
        :containerPort":{},"f:protocol":{}}},"f:resources":{".":{},"f:requests":{".":{},"f:cpu":
        {},"f:memory":{}}},"f:terminationMessagePath":{},"f:terminationMessagePolicy":{}}},"f:dn
        sPolicy":{},"f:enableServiceLinks":{},"f:restartPolicy":{},"f:schedulerName":{},"f:secur
        ityContext":{},"f:serviceAccount":{},"f:serviceAccountName":{},"f:terminationGracePeriod
        Seconds":{},"f:tolerations":{}}}},{"manager":"kubelet","operation":"Update","apiVersion"
        :"v1","time":"20","fieldsType":"FieldsV1","fieldsV1":{"f:status":{"f:conditions":{"k:{\"
        type\":\"ContainersReady\"}":{".":{},"f:lastTransitionTime":{},"f:observedGeneration":{}
        ,"f:status":{},"f:type":{}},"k:{\"type\":\"Initialized\"}":{".":{},"f:lastTransitionTime
        ":{},"f:observedGeneration":{},"f:status":{},"f:type":{}},"k:{\"type\":\"PodReadyToStart
        Containers\"}":{".":{},"f:lastTransitionTime":{},"f:observedGeneration":{},"f:status":{}
        ,"f:type":{}},"k:{\"type\":\"Ready\"}":{".":{},"f:lastTransitionTime":{},"f:observedGene
        ration":{},"f:status":{},"f:type":{}}},"f:containerStatuses":{},"f:hostIP":{},"f:hostIPs
        ":{},"f:observedGeneration":{},"f:phase":{},"f:podIP":{},"f:podIPs":{".":{},"k:{\"ip\":\
        "10.\"}":{".":{},"f:ip":{}}},"f:startTime":{}}},"subresource":"status"}]},"spec":{"conta
        iners":[{"name":"","image":"","ports":[{"containerPort":,"protocol":"TCP"}],"env":[{"nam
        e":"","value":""}],"resources":{"requests":{"cpu":"m","memory":"Mi"}},"terminationMessag
        ePath":"/dev/termination-log","terminationMessagePolicy":"File","imagePullPolicy":"IfNot
        Present","volumeMounts":[{"name":"kube-api-access-","readOnly":true,"mountPath":"/var/ru
        n/secrets/kubernetes.io/serviceaccount"}]}],"dnsPolicy":"ClusterFirst","restartPolicy":"
        Always","terminationGracePeriodSeconds":30,"schedulerName":"default-scheduler","security
        Context":{},"serviceAccountName":"default","serviceAccount":"default","tolerations":[{"k
        ey":"node.kubernetes.io/not-ready","operator":"Exists","effect":"NoExecute","tolerationS
        econds":300},{"key":"node.kubernetes.io/unreachable","operator":"Exists","effect":"NoExe
        cute","tolerationSeconds":300}],"enableServiceLinks":true,"volumes":[{"name":"kube-api-a
        ccess-","projected":{"sources":[{"serviceAccountToken":{"expirationSeconds":3607,"path":
        "token"}},{"configMap":{"name":"kube-root-ca.crt","items":[{"key":"ca.crt","path":"ca.cr
        t"}]}},{"downwardAPI":{"items":[{"path":"namespace","fieldRef":{"apiVersion":"v1","field
        Path":"metadata.namespace"}}]}}],"defaultMode":420}}],"priority":0,"preemptionPolicy":"P
        reemptLowerPriority","nodeName":""},"status":{"phase":"Pending","qosClass":"BestEffort"}
        ,"status":{"phase":"Running","qosClass":"Burstable","conditions":[{"type":"PodScheduled"
        ,"lastProbeTime":null,"lastTransitionTime":"20Z","status":"True","observedGeneration":1}
        ,{"type":"PodReadyToStartContainers","observedGeneration":1,"lastTransitionTime":"20Z","
        status":"True"},{"type":"Initialized"},{"type":"Ready"},{"type":"ContainersReady"}],"obs
        ervedGeneration":1,"hostIP":"","hostIPs":[{"ip":""}],"startTime":"20","podIP":"10.","pod
        IPs":[{"ip":"10."}],"containerStatuses":[{"state":{"running":{"startedAt":"20Z"}},"lastS
        tate":{},"ready":true,"started":true,"restartCount":0,"imageID":"sha256:","containerID":
        "containerd://
        """#
}
