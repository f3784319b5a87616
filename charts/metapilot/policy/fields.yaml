# What the author of each kind may write in its spec. A test fails for a field that is not listed here.
#
#   strict:  checked with tenantPolicy.strict. templates/tenant-policy-strict.yaml generates the rules from these entries.
#   checked: checked whenever tenantPolicy is enabled, by templates/tenant-policy.yaml.
#   open:    affects only the author's own namespace and tenants, or is verified by the controller that reads it.
#   writers: "controllers" if strict denies the kind to authors, or "admins" if it acts only in the system namespace.
#
# "[]" stands for the items of a list. Braces in checked and open expand as in a shell.
TenantCluster:
  strict:
    networkPolicy: required
    networkPolicy.egress[].to.cidr: within egressRanges
    networkPolicy.egress[].to.namespaceName: in egressNamespaces
    expose.loadBalancer.annotations: keys loadBalancerAnnotations
    expose.loadBalancer.tunnelAnnotations: keys loadBalancerAnnotations
    expose.loadBalancer.class: in loadBalancerClasses
    placement.nodeSelector: keys nodeLabels
    etcd.storage.class: in storageClasses
    etcd.env[].name: in env
    apiServer.env[].name: in env
    controllerManager.env[].name: in env
    scheduler.env[].name: in env
    apiGateway.memoryLimit: max memory
  checked:
  - extraComponents[].{image,memoryLimit}
  - "{preset,imageRepository,workers.konnectivity.serverImage,etcd.storage.size}"
  - "{etcd,apiServer,controllerManager,scheduler}.image"
  - "{podMetadata[],namespaceMetadata}.{labels,annotations}"
  - placement.{priorityClassName,runtimeClassName,tolerations[].key}
  - expose.{type,hostname,route.tunnelHostname,route.gateway.{name,namespace}}
  - sizing.{apiServer,controllerManager,scheduler,etcd,etcdEvents,etcdLeases,etcdPods,auxiliary}.resources.{requests,limits}.{cpu,memory}
  open:
  # The master-operator verifies these: the Secrets, the flags, and that the namespace is the tenant's.
  - "{etcd,apiServer,controllerManager,scheduler}.{extraArgs[].{name,value},files[].{path,{secret,configMap}.{name,key}}}"
  - "{audit.{policy,webhook},authentication.{config,oidc.ca}}.{secret,configMap}.{name,key}"
  - "{workers.addons[].{name,secret,configMap},imagePullSecrets[].name}"
  - identity.{namespace,credentials,etcd.{id,clusterID,revision},dedicatedEtcds[].{resource,initialized,routed,moved}}
  - extraComponents[].files[].{path,{secret,configMap}.{name,key}}
  # Listing an image in tenantPolicy.componentImages allows it with any of these.
  - extraComponents[].{name,sidecar,command,args,env[].{name,value},kubeconfig,ports,replicas,healthCheck.{port,path,scheme}}
  # Probes connect there, but send nothing to a server without the tenant's certificate.
  - controlPlaneEndpoint.{host,port}
  # The quota of the tenant's namespace bounds these.
  - "{replicas,standbyControllers,etcd.{members,dedicated},sizing.{apiServer,controllerManager,scheduler}.replicas}"
  # These run on the tenant's own nodes.
  - workers.{{coreDNS,konnectivity,kubeProxy}.{disabled,image},kubeProxy.configuration,kubeletConfiguration,takeOverJoinConfig}
  # These concern only the tenant.
  - "{version,allowUnsupportedVersion,deletionPolicy,initialData,hibernate,encryption.{resources,kms.component},etcd.{version,splitSoak}}"
  - "{etcd,apiServer,controllerManager,scheduler}.{env[].value,probes.{startup,liveness,readiness}.{periodSeconds,timeoutSeconds,failureThreshold}}"
  - apiGateway.{listBudget,featureGates.{TKEListSkipLimit,TKEResetListRVZero}}
  - apiGateway.{rules,automaticRules}[].{name,action,resource,verbs,users,userAgents,excludeUserAgents,dryRun,expiresAt}
  - apiGateway.{rules,automaticRules}[].{burst,maxInFlight,maxResponseMiB,requestsPerMinute}
  - authentication.{serviceAccountIssuer,acceptedIssuers,oidc.{issuerURL,clientID,{username,groups}{Claim,Prefix}}}
  - certificates.{leafValidity,renewBefore,serviceAccountKeyType}
  - expose.{advertiseAddress,externalTrafficPolicy,extraSANs,skipProbe,rollout.{minReadySeconds,readinessGates}}
  - expose.{loadBalancer.{allocateNodePorts,sourceRanges},route.{port,gateway.sectionName}}
  - hibernationSchedule.{idleAfter,resumeTime,windows[].{schedule,duration,timeZone}}
  - network.{clusterDomain,nodeCIDRMaskSize,podCIDRs,serviceCIDRs}
  - networkPolicy.{{apiSources,metricsSources}[].{cidr,except,namespaceName,podLabels},egress[].{component,ports,to.{except,podLabels}}}
  - placement.{nodeSpread,zoneSpread,tolerations[].{operator,value,effect,tolerationSeconds}}
  - podMetadata[].component
  - rotation.{serviceAccountKeyOverlap,requests[].{name,id,confirm,force}}
  - sizing.{apiServer,controllerManager,scheduler}.restartedAt
  - upgrade.{paused,podTemplates,requireBackup,skipChecks}

EtcdCluster:
  strict:
    managed.image: image registries
    managed.resources.requests.cpu: max cpu
    managed.resources.requests.memory: max memory
    managed.resources.limits.cpu: max cpu
    managed.resources.limits.memory: max memory
    managed.storage.size: max storage
    managed.storage.class: in storageClasses
    managed.placement.nodeSelector: keys nodeLabels
    imported.endpoints: all endpoints
    gateway.memoryLimit: max memory
  checked:
  - managed.placement.{priorityClassName,runtimeClassName,tolerations[].key}
  open:
  - managed.{version,members,initialData,deletionPolicy,extraArgs[].{name,value},imagePullSecrets[].name}
  - managed.placement.{nodeSpread,zoneSpread,tolerations[].{operator,value,effect,tolerationSeconds}}
  - gateway.{replicas,observeOnly,presets,quota,tlsSecretRef.name,classes[].{name,qps,burst,maxInFlight,maxWait,observeOnly}}
  - gateway.rules[].{name,class,priority,operations,prefixes,keysScannedAbove,quotaUsedAbovePercent,responseSizeAbove}
  - "{monitoring,tenant.{resource,workloadDigest},imported.{allowMaintenance,secretRef.name},maintenance.{defragmentAbovePercent,paused,replaceAfter}}"

EtcdBackup:
  strict:
    storage.prefix: folder backupPrefixes
    storage.s3.endpoint: in endpoints
    storage.s3.serviceAccountName: in serviceAccounts
    scratch.class: in storageClasses
    scratch.size: max storage
    memoryLimit: max memory
  open:
  - storage.{encryptionSecretRef.name,volume.claimName,s3.{bucket,region,addressing,kmsKeyID,secretRef.name}}
  - "{clusterRef.name,schedule,deltaInterval,drillSchedule,suspend,retention.{chains,daily,weekly,maxAge}}"

EtcdRestore:
  strict:
    backup.storage.prefix: folder backupPrefixes
    backup.storage.s3.endpoint: in endpoints
    backup.storage.s3.serviceAccountName: in serviceAccounts
    scratch.class: in storageClasses
    scratch.size: max storage
    memoryLimit: max memory
  open:
  - backup.storage.{encryptionSecretRef.name,volume.claimName,s3.{bucket,region,addressing,kmsKeyID,secretRef.name}}
  - backup.{name,upload,revision,time,allowForeign,useSourceCredentials,credentialsOnly}
  - "{clusterRef.name,agent.{podName,secretName},survivor.member,empty,dryRun,minRevision,replaceClusterID}"

EtcdMigration:
  strict:
    memoryLimit: max memory
  open:
  - "{{source,target}.name,mode,resource,dryRun,maxPause,soak,rollback}"

EtcdMirror:
  strict:
    learner.peerURL: in endpoints
    memoryLimit: max memory
  open:
  - "{{source,target,learner.peerSecretRef}.name,prefixes,replicas,workers,maxLag,promote.force,consistencyCheck.{interval,repair,revision}}"

EtcdInspection:
  open:
  - "{clusterRef.name,checks,interval,keyPrefix,suspend}"
  - thresholds.{backupDelay,events,eventsPerSecond,keysPerResource,objectBytes,quotaPercent,writesPerSecond}

# The quota of a tenant's namespace bounds what the scaler gives it.
ClusterScaler:
  checked:
  - overrides[].{cpu,memory}
  open:
  - &settings >-
    {defaults,components[]}.{bounds.{min,max}.{cpu,memory},causes.enabled,cooldown.{boost,up,down},tolerancePercent,
    estimators.{oom.{factorsPercent,repeatWithin},profile.{enabled,targetExceedance},size.enabled},
    estimators.utilization.{enabled,cpuTargetPercent,memoryTargetPercent,maxStepPercent},
    follow.{enabled,belowPercent,listRoomPercent,window},listStorms.{mode,ruleDuration},outcome.{early,late},
    replicas.{min,max},restarts.quietFor,scaleDown.{belowPercent,history,maxStepPercent,watch,window},
    sources.{{cpu,memory,throttling}.{enabled,abovePercent,for},memory.projection,{oom,probe}.enabled},
    sources.pressure.{enabled,abovePercent,factorPercent}}
  - &modes "{components[].{name,mode.{up,down}},mode.{up,down},pause.{reason,until},maintenance[].{schedule,duration,timeZone}}"
  - "{tenantCluster.name,overrides[].{name,reason,until},records.{keep,maxAge}}"
  - workloads[].{kind,name,container,podsOnly,containers[].{name,role}}

# Outside the system namespace, a policy reaches only its own namespace.
ScalingPolicy:
  open:
  - *settings
  - *modes
  - "{priority,freezes[].{schedule,duration,timeZone,reason,rescues},discovery.{groupByLabel,workloads[].{container,role}}}"
  - "{selector,discovery.workloads[].selector}.{matchLabels,matchExpressions[].{key,operator,values}}"
  - fleet.{groupBy,groups[].name,{,perGroup.,groups[].}{downs,moves,regrets,requests,servers}.{count,within}}

# It has no effect by itself. The TenantClusters that Cluster API makes of it are checked, after all patches.
TenantClusterTemplate:
  open:
  - template.{spec,metadata.{labels,annotations}}

UpgradePolicy:
  open:
  - "{maxConcurrent,maxFailures,paused,podTemplates,timeout,canaries.soak}"
  - "{selector,canaries.selector}.{matchLabels,matchExpressions[].{key,operator,values}}"

WorkloadProfile:
  open:
  - "{algorithm,targetExceedance,policyTargetExceedance,targetRef.{apiVersion,kind,name}}"
  - containers[].{name,{min,max}.{cpu,memory},memoryPerCore.{min,max}}

ScalingRecord: {writers: controllers}
WorkloadProfileCheckpoint: {writers: controllers}
FleetReport: {writers: controllers}
NodeGroup: {writers: admins}
NodeOperation: {writers: admins}
