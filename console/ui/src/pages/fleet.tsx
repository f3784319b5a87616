import { useApi } from "../api";
import { RegionSelect, Search, Select } from "../components/controls";
import { Card, keyOf, Name, SeverityBadge, Summary, severityNames, Title, tones } from "../components/layout";
import { Loaded } from "../components/states";
import { type Column, Pager, Table } from "../components/table";
import { bytes, cores, count } from "../format";
import { changed, pathOf, query, withQuery } from "../router";
import type { Page, Row } from "../types";

interface Fleet extends Page<Row> {
  counts: number[];
  namespaces: string[];
}

const none = <span class="muted">–</span>;

const columns: Column<Row>[] = [
  { title: "Status", sort: ["status", "descending"], cell: (row) => <SeverityBadge of={row.headline} /> },
  { title: "Tenant", sort: ["name", "ascending"], cell: (row) => <Name id={row} href={pathOf("tenants", row)} /> },
  { title: "Summary", wide: true, cell: (row) => <Summary of={row.headline} /> },
  {
    title: "OOM kills, 24h",
    sort: ["kills", "descending"],
    numeric: true,
    cell: (row) => (row.kills ? <strong class="critical toned">{row.kills}</strong> : none),
  },
  { title: "CPU", sort: ["cpu", "descending"], numeric: true, cell: (row) => (row.cpu ? cores(row.cpu) : none) },
  {
    title: "Memory",
    sort: ["memory", "descending"],
    numeric: true,
    cell: (row) => (row.memory ? bytes(row.memory) : none),
  },
  { title: "Up / down", cell: ({ mode }) => (mode.up ? `${mode.up} / ${mode.down}` : none) },
  { title: "Version", sort: ["version", "ascending"], cell: (row) => row.version ?? none },
];

function Counts({ counts }: { counts: number[] }) {
  const status = query().status ?? "";
  const tiles = [
    { tone: "", title: "All tenants", value: counts.reduce((sum, n) => sum + n, 0) },
    ...tones.map((tone, i) => ({ tone, title: severityNames[i], value: counts[i] ?? 0 })).reverse(),
  ];
  return (
    <nav class="tiles" aria-label="Filter by status">
      {tiles.map(({ tone, title, value }) => (
        <a
          key={tone}
          class={`tile ${tone}`}
          href={changed({ status: tone, page: "" })}
          aria-current={tone === status || undefined}
        >
          <span class={tone && "dot"}>{title}</span> <strong>{count(value)}</strong>
        </a>
      ))}
    </nav>
  );
}

export function FleetPage() {
  const params = query();
  const fleet = useApi<Fleet>(withQuery("/fleet", params), 1);
  const filtered = params.q || params.selector || params.namespace || params.status;
  return (
    <>
      <Title text="Fleet">
        <Search label="Search tenants" />
        <Search param="selector" label="Labels, as in tier=gold" />
        <Select param="namespace" label="All namespaces" options={fleet.data?.namespaces ?? []} />
        <RegionSelect />
      </Title>
      <Loaded result={fleet}>
        {(data) => (
          <>
            <Counts counts={data.counts} />
            <Card>
              <Table
                rows={data.items}
                rowKey={keyOf}
                columns={columns}
                defaultSort="status"
                empty={filtered ? "No tenants match" : "No tenants yet"}
                hint={filtered ? "Change the search or the filters." : "Create a TenantCluster, and it appears here."}
              />
              <Pager of={data} />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}
