// The JSON of the Go package console. Objects of the Kubernetes API list only the fields that a page shows.

export interface Session {
  user?: string;
  version: string;
  regions: { name: string; kvassURL?: string }[];
}

export interface Page<T> {
  items: T[];
  total: number;
  page: number;
  size: number;
}

/** Healthy, info, in progress, warning, critical. */
export type Severity = 0 | 1 | 2 | 3 | 4;

export interface Headline {
  severity: Severity;
  summary: string;
  reason?: string;
  change?: string;
  remedy?: string;
}

export interface Field {
  name: string;
  value: string;
}

export interface Condition {
  type: string;
  status: string;
  reason: string;
  message: string;
  lastTransitionTime: string;
}

export interface Resource<Spec, Status> {
  metadata: { namespace: string; name: string; creationTimestamp: string };
  spec: Spec;
  status?: Partial<Status> & { conditions?: Condition[] };
}

export interface Listed<T> {
  region: string;
  object: T;
  headline: Headline;
}

/** Names one object in the console's URLs. */
export interface Ref {
  region: string;
  namespace: string;
  name: string;
}

export interface Row extends Ref {
  labels?: Record<string, string>;
  version?: string;
  mode: { up?: string; down?: string };
  headline: Headline;
  kills: number;
  cpu: number;
  memory: number;
}

export interface Kill {
  pod: string;
  container: string;
  time: string;
  limit: number;
  cause?: string;
  record?: string;
}

export interface RecordSummary {
  name: string;
  component: string;
  time: string;
  decision: string;
  dryRun: boolean;
  phase: string;
  reason: string;
}

export interface Component {
  name: string;
  blocked: boolean;
  fields: Field[];
  kills?: Kill[];
}

export interface Tenant extends Row {
  isTenant: boolean;
  etcdCluster?: string;
  hasGateway: boolean;
  conditions?: Condition[];
  components?: Component[];
  records?: RecordSummary[];
  rules?: { name: string; automatic: boolean; description: string }[];
}

/** A time in Unix seconds, and an amount in millicores or bytes. */
export type Point = [number, number];

export interface Series {
  usage: Point[];
  request: Point[];
  limit: Point[];
  sparse: boolean;
}

export interface History {
  from: number;
  to: number;
  components: { name: string; source: "prometheus" | "profile" | "records"; cpu: Series; memory: Series }[];
}

export interface Amounts {
  cpu: number;
  memory: number;
}
