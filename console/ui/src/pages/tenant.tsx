import type { ComponentChildren } from "preact";
import { useApi } from "../api";
import { Lanes, type Mark, Plot } from "../components/chart";
import { Period, Tabs } from "../components/controls";
import { Ago, Badge, Card, Conditions, Fields, HeadlineCard, pairs, Title } from "../components/layout";
import { Phase } from "../components/phases";
import { Loaded, State } from "../components/states";
import { Table } from "../components/table";
import { bytes } from "../format";
import { pathOf, query, withQuery } from "../router";
import type { Component, History, Kill, Ref, Tenant } from "../types";
import { Clients, Rules } from "./tenant-gateway";

const seconds = (time: string) => new Date(time).getTime() / 1000;

const recordPath = (tenant: Tenant, name: string) => pathOf("records", { ...tenant, name });

const killLabels: Record<string, string> = {
  ExitAtLimit: "Exit near the memory limit",
  Evicted: "Eviction",
  NodeOOM: "Node OOM kill",
};

export const killLabel = (kill: Kill) => (kill.cause ? (killLabels[kill.cause] ?? kill.cause) : "OOM kill");

export const describeKill = (kill: Kill) => `${kill.pod} at a limit of ${bytes(kill.limit)}`;

function marksOf(tenant: Tenant, component: Component): Mark[] {
  const kills = (component.kills ?? []).map(
    (kill): Mark => ({
      time: seconds(kill.time),
      kind: "kill",
      title: `${killLabel(kill)} of ${describeKill(kill)}`,
      href: kill.record && recordPath(tenant, kill.record),
    }),
  );
  const decisions = (tenant.records ?? [])
    .filter((record) => record.component === component.name)
    .map(
      (record): Mark => ({
        time: seconds(record.time),
        kind: record.decision === "Up" ? "up" : record.decision === "Down" ? "down" : "other",
        hollow: record.dryRun || record.decision === "Hold" || record.phase === "Failed",
        title: `${record.decision}, ${record.reason}`,
        href: recordPath(tenant, record.name),
      }),
    );
  return [...kills, ...decisions].sort((a, b) => a.time - b.time);
}

const sources = {
  prometheus: "Usage is from Prometheus, the highest of all pods.",
  profile: "Usage is the half-hourly peak of the last day, from the WorkloadProfile. Prometheus would show more.",
  records: "Usage is known only at the time of decisions, from ScalingRecords.",
};

function Timeline({ tenant, component }: { tenant: Tenant; component: Component }) {
  const since = query().since ?? "24h";
  // A new decision or phase changes the URL, which refreshes the chart at once.
  const latest = tenant.records?.[0];
  const params = { since, after: latest && `${latest.name}.${latest.phase}` };
  const history = useApi<History>(pathOf("tenants", tenant, "/history", params), 30);
  return (
    <Card title="Timeline" aside={<Period value={since} options={["1h", "6h", "24h", "7d", "30d"]} />}>
      <div class="card-body">
        <Loaded result={history}>
          {({ from, to: end, components }) => {
            const found = components.find((c) => c.name === component.name);
            if (!found) return <State title="No history yet" />;
            const marks = marksOf(tenant, component).filter((mark) => mark.time >= from);
            const to = Math.max(end, ...marks.map((mark) => mark.time));
            return (
              <>
                <Plot resource="Memory" series={found.memory} from={from} to={to} marks={marks} />
                <Lanes marks={marks} from={from} to={to} />
                <Plot resource="CPU" series={found.cpu} from={from} to={to} marks={marks} />
                <p class="detail">{sources[found.source]} Times are in UTC. Hollow marks were not applied.</p>
              </>
            );
          }}
        </Loaded>
      </div>
    </Card>
  );
}

function Why({ tenant, component }: { tenant: Tenant; component: Component }) {
  const kills = (component.kills ?? []).map((kill): [string, ComponentChildren] => [
    killLabel(kill),
    <>
      <Ago time={kill.time} />, {describeKill(kill)}.{" "}
      {kill.record && <a href={recordPath(tenant, kill.record)}>See the decision</a>}
    </>,
  ]);
  return (
    <Card title="Why this size" aside={component.blocked && <Badge tone="warning">A change is blocked</Badge>}>
      <div class="card-body stacked">
        <Fields of={[...pairs(component.fields), ...kills]} />
      </div>
    </Card>
  );
}

const Decisions = ({ tenant }: { tenant: Tenant }) => (
  <Card title="Decisions">
    <Table
      rows={tenant.records}
      rowKey={(record) => record.name}
      empty="No decisions recorded"
      columns={[
        { title: "When", cell: (r) => <Ago time={r.time} /> },
        { title: "Component", cell: (r) => r.component },
        { title: "Decision", cell: (r) => r.decision },
        { title: "Reason", wide: true, cell: (r) => <a href={recordPath(tenant, r.name)}>{r.reason}</a> },
        { title: "Outcome", cell: (r) => <Phase of={r.phase} /> },
      ]}
    />
  </Card>
);

/** The component that the URL names, or else the one that the headline is about. */
function selectComponent({ components = [], headline }: Tenant): Component | undefined {
  const mentioned = headline.summary.split(/[\s,]+/);
  return (
    components.find((c) => c.name === query().component) ??
    components.find((c) => mentioned.includes(c.name)) ??
    components.find((c) => c.kills) ??
    components[0]
  );
}

function TenantDetails({ tenant }: { tenant: Tenant }) {
  const component = selectComponent(tenant);
  const names = (tenant.components ?? []).map((c): [string, string] => [c.name, c.name]);
  return (
    <>
      <HeadlineCard of={tenant.headline} />
      {component && (
        <>
          <Tabs param="component" label="Component" value={component.name} options={names} />
          <div class="split">
            <Timeline tenant={tenant} component={component} />
            <Why tenant={tenant} component={component} />
          </div>
          <Decisions tenant={tenant} />
        </>
      )}
      {tenant.isTenant && (
        <>
          <Clients tenant={tenant} />
          {tenant.hasGateway && <Rules tenant={tenant} />}
          <Conditions of={tenant.conditions} />
        </>
      )}
    </>
  );
}

export function TenantPage({ id }: { id: Ref }) {
  const result = useApi<Tenant>(pathOf("tenants", id), 1);
  const tenant = result.data;
  const trail: [string, string][] = [
    ["Fleet", "/"],
    [id.namespace, withQuery("/", { region: id.region, namespace: id.namespace })],
  ];
  return (
    <>
      <Title text={id.name} trail={trail}>
        {[tenant?.region, tenant?.version, ...Object.entries(tenant?.labels ?? {}).map((label) => label.join("="))].map(
          (text) =>
            text && (
              <span key={text} class="chip">
                {text}
              </span>
            ),
        )}
        {tenant?.etcdCluster && (
          <a class="button" href={pathOf("etcd", { ...tenant, name: tenant.etcdCluster })}>
            etcd cluster
          </a>
        )}
      </Title>
      <Loaded result={result}>{(data) => <TenantDetails tenant={data} />}</Loaded>
    </>
  );
}
