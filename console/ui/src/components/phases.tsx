import { words } from "../format";
import { Badge, type Tone } from "./layout";

const phaseTones: Record<string, Tone> = {
  Verified: "healthy",
  Effective: "healthy",
  Succeeded: "healthy",
  Promoted: "healthy",
  Failed: "critical",
  Degraded: "warning",
  Escalated: "warning",
  Regretted: "warning",
  Held: "warning",
  RolledBack: "warning",
  DryRun: "info",
  Superseded: "info",
  Planned: "info",
  Cancelled: "info",
};

export const Phase = ({ of }: { of?: string }) => (
  <Badge tone={of ? (phaseTones[of] ?? "progress") : "info"}>{words(of || "Pending")}</Badge>
);

/** The phases of an operation in order. It shows nothing for a phase that is not among them. */
export function Steps({ phases, current }: { phases: string[]; current?: string }) {
  const at = phases.indexOf(current ?? "");
  if (at < 0) return null;
  return (
    <ol class="steps">
      {phases.map((phase, i) => (
        <li key={phase} class={i < at ? "done" : undefined} aria-current={i === at ? "step" : undefined}>
          {words(phase)}
        </li>
      ))}
    </ol>
  );
}
