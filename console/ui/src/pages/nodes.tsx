import { useApi } from "../api";
import { RegionSelect, Search } from "../components/controls";
import { Ago, Card, idOf, keyOf, Name, SeverityBadge, Summary, Title } from "../components/layout";
import { Phase } from "../components/phases";
import { Loaded } from "../components/states";
import { type Column, Pager, Table } from "../components/table";
import { pathOf, query, withQuery } from "../router";
import type { Listed, Page, Resource } from "../types";
import { Drained, type NodeOperation } from "./node-operation";

type Usage = {
  cpuPercent: number;
  memoryPercent: number;
  podsPercent: number;
  volumesPercent: number;
  limitedBy: string;
  remedy?: string;
};

type NodeGroup = Resource<
  {
    minNodes?: number;
    maxNodes?: number;
    monthlyNodePrice?: number;
    paused?: boolean;
    template?: { cpu: string; memory: string };
  },
  {
    nodes: number;
    unhealthy: number;
    outdated: number;
    needed: number;
    removable: number;
    nodeUsage?: Usage;
    packing?: { fullNodes: number; hotNodes: number; estimatedNodes?: number };
  }
>;

function describeLimit(usage: Usage | undefined): string {
  if (!usage) return "–";
  const percent = Math.max(usage.cpuPercent, usage.memoryPercent, usage.podsPercent, usage.volumesPercent);
  return `${usage.limitedBy}, ${percent}% full${usage.remedy ? `: ${usage.remedy}` : ""}`;
}

function describeCost({ spec, status }: NodeGroup): string {
  const price = spec.monthlyNodePrice;
  if (!price || !status) return "–";
  const of = (nodes: number) => (nodes * price).toLocaleString("en-US");
  const { nodes = 0, removable = 0 } = status;
  return removable > 0 ? `${of(nodes)} (${of(removable)} removable)` : of(nodes);
}

function describePacking({ spec, status }: NodeGroup): string {
  if (!status?.packing) return "–";
  const { fullNodes, hotNodes, estimatedNodes } = status.packing;
  const state = `${fullNodes} full, ${hotNodes} hot`;
  const freed = estimatedNodes ? (status.nodes ?? 0) - estimatedNodes : 0;
  if (freed <= 0) return state;
  const saving = spec.monthlyNodePrice ? ` (${(freed * spec.monthlyNodePrice).toLocaleString("en-US")} a month)` : "";
  return `${state}; would free about ${freed}${saving}`;
}

const counted = ["nodes", "unhealthy", "outdated", "needed", "removable"] as const;

const groupColumns: Column<Listed<NodeGroup>>[] = [
  { title: "Status", cell: (row) => <SeverityBadge of={row.headline} /> },
  { title: "Group", cell: (row) => <Name id={idOf(row)} /> },
  { title: "Summary", wide: true, cell: (row) => <Summary of={row.headline} /> },
  {
    title: "Node size",
    cell: ({ object: { spec } }) => (spec.template ? `${spec.template.cpu} CPU, ${spec.template.memory}` : "any"),
  },
  {
    title: "Range",
    cell: ({ object: { spec } }) => `${spec.minNodes ?? 0}–${spec.maxNodes ?? "∞"}${spec.paused ? ", paused" : ""}`,
  },
  ...counted.map((name) => ({
    title: name.charAt(0).toUpperCase() + name.slice(1),
    numeric: true,
    cell: (row: Listed<NodeGroup>) => row.object.status?.[name] ?? "–",
  })),
  { title: "Cost a month", numeric: true, cell: (row) => describeCost(row.object) },
  { title: "Packing", cell: (row) => describePacking(row.object) },
  { title: "Limited by", wide: true, cell: (row) => describeLimit(row.object.status?.nodeUsage) },
];

const operationColumns: Column<Listed<NodeOperation>>[] = [
  { title: "Phase", cell: (row) => <Phase of={row.object.status?.phase} /> },
  { title: "Operation", cell: (row) => <Name id={idOf(row)} href={pathOf("nodeoperations", idOf(row))} /> },
  { title: "Summary", wide: true, cell: (row) => <Summary of={row.headline} /> },
  { title: "Drained", cell: (row) => <Drained of={row.object} /> },
  { title: "Pods left", numeric: true, cell: (row) => row.object.status?.remainingPods },
  { title: "Blocked", numeric: true, cell: (row) => row.object.status?.blockedPods },
  { title: "Created", cell: (row) => <Ago time={row.object.metadata.creationTimestamp} /> },
];

export function NodesPage() {
  const { q, region, page, groupPage } = query();
  const groups = useApi<Page<Listed<NodeGroup>>>(withQuery("/nodegroups", { q, region, page: groupPage }), 2);
  const operations = useApi<Page<Listed<NodeOperation>>>(withQuery("/nodeoperations", { q, region, page }), 1);
  return (
    <>
      <Title text="Nodes">
        <Search label="Search by name" />
        <RegionSelect />
      </Title>
      <Card title="Node groups">
        <Loaded result={groups}>
          {(data) => (
            <>
              <Table
                rows={data.items}
                rowKey={(row) => keyOf(idOf(row))}
                columns={groupColumns}
                empty="No NodeGroups found"
              />
              <Pager of={data} param="groupPage" />
            </>
          )}
        </Loaded>
      </Card>
      <Card title="Drains">
        <Loaded result={operations}>
          {(data) => (
            <>
              <Table
                rows={data.items}
                rowKey={(row) => keyOf(idOf(row))}
                columns={operationColumns}
                empty="No NodeOperations found"
              />
              <Pager of={data} />
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}
