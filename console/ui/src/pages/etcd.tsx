import { useApi } from "../api";
import { RegionSelect, Search } from "../components/controls";
import { Card, idOf, keyOf, Name, SeverityBadge, Summary, Title } from "../components/layout";
import { Loaded } from "../components/states";
import { Pager, Table } from "../components/table";
import { bytes } from "../format";
import { pathOf, query, withQuery } from "../router";
import type { Listed, Page, Resource } from "../types";

export interface Member {
  name: string;
  role?: string;
  healthy: boolean;
  version?: string;
  dbSizeBytes?: number;
  dbSizeInUseBytes?: number;
  alarms?: string[];
  node?: string;
  zone?: string;
  message?: string;
}

export type EtcdCluster = Resource<
  unknown,
  { version: string; readyMembers: string; leader: string; members: Member[] }
>;

function largestDatabase(cluster: EtcdCluster): string {
  const size = Math.max(0, ...(cluster.status?.members ?? []).map((member) => member.dbSizeBytes ?? 0));
  return size ? bytes(size) : "–";
}

export function EtcdPage() {
  const params = query();
  const result = useApi<Page<Listed<EtcdCluster>>>(withQuery("/etcd", params), 2);
  return (
    <>
      <Title text="etcd">
        <Search label="Search clusters" />
        <RegionSelect />
      </Title>
      <Loaded result={result}>
        {(data) => (
          <Card>
            <Table
              rows={data.items}
              rowKey={(row) => keyOf(idOf(row))}
              empty={params.q ? "No EtcdClusters match" : "No EtcdClusters yet"}
              columns={[
                { title: "Status", cell: (row) => <SeverityBadge of={row.headline} /> },
                { title: "Cluster", cell: (row) => <Name id={idOf(row)} href={pathOf("etcd", idOf(row))} /> },
                { title: "Summary", wide: true, cell: (row) => <Summary of={row.headline} /> },
                { title: "Ready", numeric: true, cell: (row) => row.object.status?.readyMembers },
                { title: "Database", numeric: true, cell: (row) => largestDatabase(row.object) },
                { title: "Leader", cell: (row) => row.object.status?.leader },
                { title: "Version", cell: (row) => row.object.status?.version },
              ]}
            />
            <Pager of={data} />
          </Card>
        )}
      </Loaded>
    </>
  );
}
