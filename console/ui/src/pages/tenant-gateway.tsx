import { useApi } from "../api";
import { Card, Meter } from "../components/layout";
import { Loaded, State } from "../components/states";
import { Table } from "../components/table";
import { bytes, count } from "../format";
import { pathOf } from "../router";
import type { Tenant } from "../types";

interface Ranking {
  clients?: {
    user: string;
    userAgent: string;
    resource: string;
    requests: number;
    rejected?: number;
    bytes?: number;
    seconds: number;
  }[];
}

function ClientTable({ tenant }: { tenant: Tenant }) {
  const ranking = useApi<Ranking>(pathOf("tenants", tenant, "/clients"), 15);
  return (
    <Loaded result={ranking}>
      {({ clients = [] }) => {
        const total = clients.reduce((sum, client) => sum + client.seconds, 0) || 1;
        const share = (seconds: number) => Math.round((100 * seconds) / total);
        return (
          <Table
            rows={clients.slice(0, 20)}
            empty="No list requests in the last minute"
            columns={[
              {
                title: "Client",
                wide: true,
                cell: (c) => (
                  <>
                    {c.user}
                    <div class="detail">{c.userAgent}</div>
                  </>
                ),
              },
              { title: "Resource", cell: (c) => c.resource },
              {
                title: "Share",
                cell: (c) => <Meter value={share(c.seconds)} max={100} label={`${share(c.seconds)}%`} />,
              },
              { title: "Lists", numeric: true, cell: (c) => count(c.requests) },
              { title: "Size", numeric: true, cell: (c) => bytes(c.bytes ?? 0) },
              { title: "429s", numeric: true, cell: (c) => count(c.rejected ?? 0) },
            ]}
          />
        );
      }}
    </Loaded>
  );
}

export const Clients = ({ tenant }: { tenant: Tenant }) => (
  <Card title="Top clients" aside={<span class="detail">By time spent serving their lists in the last minute</span>}>
    {tenant.hasGateway ? (
      <ClientTable tenant={tenant} />
    ) : (
      <State title="No API gateway">Set spec.apiGateway on the TenantCluster to see and limit its clients.</State>
    )}
  </Card>
);

export const Rules = ({ tenant }: { tenant: Tenant }) => (
  <Card title="Active rules">
    <Table
      rows={tenant.rules}
      empty="No rule is active"
      columns={[
        { title: "Rule", cell: (rule) => rule.name },
        { title: "Effect", wide: true, cell: (rule) => rule.description },
        { title: "Set by", cell: (rule) => (rule.automatic ? "cluster-scaler" : "spec.apiGateway.rules") },
      ]}
    />
  </Card>
);
