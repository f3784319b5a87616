import { useApi } from "../api";
import { Ago, Badge, Card, Conditions, HeadlineCard, Meter, Summary, Title, type Tone } from "../components/layout";
import { Loaded } from "../components/states";
import { Table } from "../components/table";
import { bytes, count } from "../format";
import { pathOf } from "../router";
import type { Listed, Ref, Resource } from "../types";
import type { EtcdCluster, Member } from "./etcd";
import { type Operations, OperationsCard } from "./etcd-operations";

type Inspection = Resource<
  unknown,
  {
    lastInspectionTime: string;
    checks: { name: string; result: string; message?: string }[];
    findings: { check: string; severity: string; subject?: string; message: string; remedy: string; since: string }[];
  }
>;

type Backup = Resource<
  unknown,
  {
    revision: number;
    backedUpUntil: string;
    lastSnapshot: { time: string; sizeBytes?: number };
    lastDrill: {
      time: string;
      succeeded: boolean;
      checksumsOnly?: boolean;
      rpo?: string;
      duration?: string;
      message?: string;
    };
  }
>;

/** A list is null if it could not be read. */
interface Details extends Listed<EtcdCluster>, Operations {
  mode: string;
  tenant?: string;
  inspections: Listed<Inspection>[] | null;
  backups: Listed<Backup>[] | null;
}

const Members = ({ members }: { members?: Member[] }) => (
  <Card title="Members">
    <Table
      rows={members}
      empty="No members observed"
      columns={[
        {
          title: "Health",
          cell: (m) => <Badge tone={m.healthy ? "healthy" : "critical"}>{m.healthy ? "Healthy" : "Unhealthy"}</Badge>,
        },
        { title: "Member", cell: (m) => <span class="name">{m.name}</span> },
        { title: "Role", cell: (m) => m.role },
        { title: "Node", cell: (m) => [m.node, m.zone].filter(Boolean).join(", ") },
        { title: "Version", cell: (m) => m.version },
        {
          title: "Database in use",
          cell: ({ dbSizeBytes: size, dbSizeInUseBytes: used = 0 }) =>
            size ? <Meter value={used} max={size} label={`${bytes(used)} of ${bytes(size)}`} /> : "–",
        },
        { title: "Problems", wide: true, cell: (m) => [...(m.alarms ?? []), m.message].filter(Boolean).join("; ") },
      ]}
    />
  </Card>
);

const findingTones: Record<string, Tone> = { Critical: "critical", Warning: "warning" };

function Findings({ inspections }: Pick<Details, "inspections">) {
  const statuses = (inspections ?? []).map((inspection) => inspection.object.status);
  const last = statuses.find((status) => status?.lastInspectionTime)?.lastInspectionTime;
  const unknown = statuses.flatMap((status) => status?.checks ?? []).filter((check) => check.result === "Unknown");
  const rows = [
    ...statuses.flatMap((status) => status?.findings ?? []),
    ...unknown.map((c) => ({
      check: c.name,
      severity: "Unknown",
      subject: "",
      message: c.message,
      remedy: "",
      since: "",
    })),
  ];
  const aside = last && (
    <span class="detail">
      Inspected <Ago time={last} />
    </span>
  );
  return (
    <Card title="Inspection findings" aside={aside}>
      <Table
        rows={rows}
        empty={!inspections ? "Could not be read" : last ? "No findings" : "Not inspected"}
        hint={inspections?.length === 0 ? "Create an EtcdInspection for this cluster." : undefined}
        columns={[
          { title: "Severity", cell: (f) => <Badge tone={findingTones[f.severity]}>{f.severity}</Badge> },
          { title: "Check", cell: (f) => f.check },
          {
            title: "Finding",
            wide: true,
            cell: (f) => (
              <>
                {[f.subject, f.message].filter(Boolean).join(": ")}
                <div class="detail">{f.remedy}</div>
              </>
            ),
          },
          { title: "Since", cell: (f) => <Ago time={f.since} /> },
        ]}
      />
    </Card>
  );
}

function Drill({ of: { status } }: { of: Backup }) {
  const drill = status?.lastDrill;
  if (!drill) return <span class="muted">none yet</span>;
  const success = drill.checksumsOnly ? "Checksums only" : "Restored";
  return (
    <>
      <Badge tone={drill.succeeded ? "healthy" : "critical"}>{drill.succeeded ? success : "Failed"}</Badge>{" "}
      <Ago time={drill.time} />
      <div class="detail wrap">
        {[drill.duration && `took ${drill.duration}`, drill.rpo && `RPO ${drill.rpo}`, drill.message]
          .filter(Boolean)
          .join(", ")}
      </div>
    </>
  );
}

const Backups = ({ backups }: Pick<Details, "backups">) => (
  <Card title="Backups and drills">
    <Table
      rows={backups}
      empty={backups ? "Not backed up" : "Could not be read"}
      hint={backups ? "Create an EtcdBackup for this cluster." : undefined}
      columns={[
        { title: "Backup", cell: (b) => <span class="name">{b.object.metadata.name}</span> },
        { title: "Summary", wide: true, cell: (b) => <Summary of={b.headline} /> },
        {
          title: "Backed up until",
          cell: ({ object: { status } }) => (
            <>
              <Ago time={status?.backedUpUntil} />
              <div class="detail">{status?.revision && `revision ${count(status.revision)}`}</div>
            </>
          ),
        },
        {
          title: "Last snapshot",
          cell: ({ object: { status } }) => (
            <>
              <Ago time={status?.lastSnapshot?.time} />
              <div class="detail">{status?.lastSnapshot?.sizeBytes && bytes(status.lastSnapshot.sizeBytes)}</div>
            </>
          ),
        },
        { title: "Last drill", cell: (b) => <Drill of={b.object} /> },
      ]}
    />
  </Card>
);

export function EtcdClusterPage({ id }: { id: Ref }) {
  const result = useApi<Details>(pathOf("etcd", id), 1);
  const { mode, tenant } = result.data ?? {};
  return (
    <>
      <Title text={id.name} trail={[["etcd", "/etcd"]]}>
        <span class="chip">{id.namespace}</span>
        {mode && <span class="chip">{mode}</span>}
        {tenant && (
          <a class="button" href={pathOf("tenants", { ...id, name: tenant })}>
            Tenant
          </a>
        )}
        <a class="button" href={pathOf("etcd", id, "/keys")}>
          Browse keys
        </a>
      </Title>
      <Loaded result={result}>
        {(data) => (
          <>
            <HeadlineCard of={data.headline} />
            <Members members={data.object.status?.members} />
            <Findings inspections={data.inspections} />
            <Backups backups={data.backups} />
            <OperationsCard of={data} />
            <Conditions of={data.object.status?.conditions} />
          </>
        )}
      </Loaded>
    </>
  );
}
