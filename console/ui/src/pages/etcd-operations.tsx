import type { ComponentChildren } from "preact";
import { Ago, Card, Fields } from "../components/layout";
import { Phase, Steps } from "../components/phases";
import { State } from "../components/states";
import { bytes, count, plural } from "../format";
import type { Listed, Resource } from "../types";

interface Ends {
  source: { name: string };
  target: { name: string };
}

type Migration = Resource<
  Ends & { mode?: string; resource?: string; dryRun?: boolean },
  {
    phase: string;
    sizeBytes: number;
    progress: { step: string; processedBytes?: number; lagRevisions?: number; notice?: string };
    cutover: { pause?: string };
    lastAbandoned: { message: string };
  }
>;

type Mirror = Resource<
  Ends,
  {
    phase: string;
    lag: string;
    revision: number;
    sourceRevision: number;
    possibleLoss: string;
    lastCheck: { keys: number; differences: number; error?: string };
  }
>;

type Restore = Resource<{ dryRun?: boolean }, { phase: string; revision: number; dataTime: string }>;

/** A list is null if it could not be read. */
export interface Operations {
  migrations: Listed<Migration>[] | null;
  mirrors: Listed<Mirror>[] | null;
  restores: Listed<Restore>[] | null;
}

const forward = ["Preflight", "Preparing", "Copying", "Fencing", "Switching", "Verifying", "Soaking", "CleaningUp"];
const rollback = ["RollbackCopying", "RollbackFencing", "RollbackSwitching", "RollbackVerifying"];

interface OperationProps {
  kind: string;
  of: Listed<Resource<unknown, { phase: string }>>;
  phases: string[];
  fields: [string, ComponentChildren][];
}

function Operation({ kind, of: { object, headline }, phases, fields }: OperationProps) {
  return (
    <div class="operation">
      <div class="controls">
        <h3>
          {kind} {object.metadata.name}
        </h3>
        <Phase of={object.status?.phase} />
        <span class="detail">
          Created <Ago time={object.metadata.creationTimestamp} />
        </span>
      </div>
      <Steps phases={phases} current={object.status?.phase} />
      <Fields of={[...fields, ["Status", headline.reason && `${headline.summary}: ${headline.reason}`]]} />
    </div>
  );
}

const route = ({ source, target }: Ends) => `${source.name} → ${target.name}`;

function MigrationItem({ of }: { of: Listed<Migration> }) {
  const { spec, status } = of.object;
  const progress = status?.progress;
  const copied = progress?.processedBytes && bytes(progress.processedBytes);
  return (
    <Operation
      kind="Migration"
      of={of}
      phases={status?.phase?.startsWith("Rollback") ? rollback : forward}
      fields={[
        ["Route", [route(spec), spec.mode, spec.resource, spec.dryRun && "dry run"].filter(Boolean).join(", ")],
        ["Step", progress && [progress.step, copied, progress.notice].filter(Boolean).join(", ")],
        ["Lag", progress && plural(progress.lagRevisions ?? 0, "revision")],
        ["Writes paused", status?.cutover?.pause],
        ["Last attempt", status?.lastAbandoned?.message],
      ]}
    />
  );
}

function MirrorItem({ of }: { of: Listed<Mirror> }) {
  const { spec, status } = of.object;
  const check = status?.lastCheck;
  const behind =
    status?.sourceRevision && plural(Math.max(0, status.sourceRevision - (status.revision ?? 0)), "revision");
  return (
    <Operation
      kind="Mirror"
      of={of}
      phases={["Preflight", "Mirroring", "CatchingUp", "Promoting"]}
      fields={[
        ["Route", route(spec)],
        ["Lag", [status?.lag, behind].filter(Boolean).join(", ")],
        [
          "Last check",
          check && (check.error ?? `${plural(check.differences, "difference")} in ${plural(check.keys, "key")}`),
        ],
        ["Possible loss", status?.possibleLoss],
      ]}
    />
  );
}

const RestoreItem = ({ of }: { of: Listed<Restore> }) => (
  <Operation
    kind={of.object.spec.dryRun ? "Restore (dry run)" : "Restore"}
    of={of}
    phases={["Verifying", "Stopping", "Seeding", "Starting"]}
    fields={[["Revision", of.object.status?.revision && count(of.object.status.revision)]]}
  />
);

export function OperationsCard({ of: { migrations, mirrors, restores } }: { of: Operations }) {
  const lists = [migrations, mirrors, restores];
  return (
    <Card title="Migrations, mirrors and restores">
      {migrations?.map((item) => (
        <MigrationItem key={item.object.metadata.name} of={item} />
      ))}
      {mirrors?.map((item) => (
        <MirrorItem key={item.object.metadata.name} of={item} />
      ))}
      {restores?.map((item) => (
        <RestoreItem key={item.object.metadata.name} of={item} />
      ))}
      {lists.every((list) => !list?.length) && <State title={lists.includes(null) ? "Could not be read" : "None"} />}
    </Card>
  );
}
