import { useApi } from "../api";
import { Ago, Badge, Card, Fields, Title } from "../components/layout";
import { Phase } from "../components/phases";
import { Loaded } from "../components/states";
import { Table } from "../components/table";
import { quantity, utc } from "../format";
import { pathOf } from "../router";
import type { Kill, Ref, Resource } from "../types";
import { describeKill, killLabel } from "./tenant";

interface Size {
  requests?: { cpu?: string; memory?: string };
  limits?: { cpu?: string; memory?: string };
  replicas?: number;
}

interface Spec {
  component: string;
  decision: string;
  dryRun?: boolean;
  reason: string;
  source?: string;
  decidedAt: string;
  from: Size;
  to: Size;
  kills?: Kill[];
  evidence?: { source: string; pod?: string; says: string; at?: string }[];
  causes?: { type: string; confidencePercent: number; says: string; helps?: string; evidence?: string[] }[];
  proposals?: { estimator: string; resource?: string; value?: string; says: string }[];
  guards?: { guard: string; resource?: string; held?: boolean; says?: string }[];
}

interface Status {
  phase: string;
  message: string;
  signalToDecisionMilliseconds: number;
  decisionToEffectMilliseconds: number;
  outcomes: { check: string; at: string; good: boolean; says: string }[];
}

type ScalingRecord = Resource<Spec, Status> & { tenant: string };

const amounts: [string, (size: Size) => string | number | undefined][] = [
  ["CPU request", (size) => size.requests?.cpu],
  ["CPU limit", (size) => size.limits?.cpu],
  ["Memory request", (size) => size.requests?.memory],
  ["Memory limit", (size) => size.limits?.memory],
  ["Replicas", (size) => size.replicas],
];

const duration = (milliseconds?: number) => milliseconds !== undefined && `${(milliseconds / 1000).toFixed(1)} s`;

const Decision = ({ record: { spec, status } }: { record: ScalingRecord }) => (
  <Card title="Decision" aside={<Phase of={status?.phase} />}>
    <div class="card-body">
      <Fields
        of={[
          ["Reason", spec.reason],
          ["Status", status?.message],
          ["Decided", utc(spec.decidedAt)],
          ["Signal", spec.source],
          ["Signal to decision", duration(status?.signalToDecisionMilliseconds)],
          ["Decision to effect", duration(status?.decisionToEffectMilliseconds)],
          ...(spec.kills ?? []).map((kill): [string, string] => [
            killLabel(kill),
            `${describeKill(kill)}, ${utc(kill.time)}`,
          ]),
          ...(spec.causes ?? []).map((cause): [string, string] => [
            "Root cause",
            [
              `${cause.type} (${cause.confidencePercent}% confidence): ${cause.says}`,
              ...(cause.evidence ?? []),
              cause.helps,
            ]
              .filter(Boolean)
              .join("; "),
          ]),
          ...(status?.outcomes ?? []).map((outcome): [string, string] => [
            `Check (${outcome.check})`,
            `${outcome.good ? "passed" : "failed"}: ${outcome.says}`,
          ]),
        ]}
      />
    </div>
  </Card>
);

const Change = ({ spec: { from, to } }: { spec: Spec }) => (
  <Card title="Size">
    <Table
      rows={amounts.filter(([, of]) => of(from) ?? of(to))}
      empty="This decision changes no size"
      columns={[
        { title: "Amount", wide: true, cell: ([name]) => name },
        { title: "From", numeric: true, cell: ([, of]) => of(from) ?? "–" },
        {
          title: "To",
          numeric: true,
          cell: ([, of]) => (of(to) === of(from) ? of(to) : <strong class="progress toned">{of(to) ?? "–"}</strong>),
        },
      ]}
    />
  </Card>
);

const Reasoning = ({ spec }: { spec: Spec }) => (
  <>
    <Card title="Evidence">
      <Table
        rows={spec.evidence}
        empty="No evidence recorded"
        columns={[
          { title: "Source", cell: (e) => e.source },
          { title: "Pod", cell: (e) => e.pod },
          { title: "Observation", wide: true, cell: (e) => e.says },
          { title: "When", cell: (e) => <Ago time={e.at} /> },
        ]}
      />
    </Card>
    <div class="split even">
      <Card title="Proposals">
        <Table
          rows={spec.proposals}
          empty="No proposals recorded"
          columns={[
            { title: "Estimator", cell: (p) => p.estimator },
            {
              title: "Proposal",
              cell: (p) =>
                p.value ? <strong>{quantity(p.resource ?? "", p.value)}</strong> : <span class="muted">none</span>,
            },
            { title: "Why", wide: true, cell: (p) => p.says },
          ]}
        />
      </Card>
      <Card title="Guards">
        <Table
          rows={spec.guards}
          empty="No guards recorded"
          columns={[
            { title: "Guard", cell: (g) => g.guard },
            {
              title: "Result",
              cell: (g) => <Badge tone={g.held ? "warning" : "healthy"}>{g.held ? "Blocked" : "Passed"}</Badge>,
            },
            { title: "Detail", wide: true, cell: (g) => g.says ?? <span class="muted">{g.resource}</span> },
          ]}
        />
      </Card>
    </div>
  </>
);

export function RecordPage({ id }: { id: Ref }) {
  const result = useApi<ScalingRecord>(pathOf("records", id), 2);
  const { spec, tenant } = result.data ?? {};
  const trail: [string, string][] = [["Fleet", "/"]];
  if (spec && tenant)
    trail.push([tenant, pathOf("tenants", { ...id, name: tenant }, "", { component: spec.component })]);
  return (
    <>
      <Title
        text={spec ? `${spec.decision}${spec.dryRun ? " (dry run)" : ""}: ${spec.component}` : id.name}
        trail={trail}
      >
        <span class="chip">
          ScalingRecord {id.namespace}/{id.name}
        </span>
      </Title>
      <Loaded result={result}>
        {(record) => (
          <>
            <div class="split">
              <Decision record={record} />
              <Change spec={record.spec} />
            </div>
            <Reasoning spec={record.spec} />
          </>
        )}
      </Loaded>
    </>
  );
}
