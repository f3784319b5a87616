import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { age, utc } from "../format";
import { useSession } from "../session";
import type { Condition, Field, Headline, Listed, Ref, Resource } from "../types";
import { Table } from "./table";

export const tones = ["healthy", "info", "progress", "warning", "critical"] as const;
export const severityNames = ["Healthy", "Info", "In progress", "Warning", "Critical"] as const;
export type Tone = (typeof tones)[number];

type Children = { children?: ComponentChildren };

export const Badge = ({ tone, children }: { tone?: Tone } & Children) => (
  <span class={`badge ${tone ?? "info"}`}>{children}</span>
);

export const SeverityBadge = ({ of }: { of: Headline }) => (
  <Badge tone={tones[of.severity]}>{severityNames[of.severity]}</Badge>
);

export function Title({ text, trail, children }: { text: string; trail?: [string, string][] } & Children) {
  useEffect(() => {
    document.title = `${text} · Metapilot`;
  }, [text]);
  return (
    <div class="title">
      <div>
        {trail && (
          <nav class="trail" aria-label="Breadcrumb">
            {trail.map(([name, href]) => (
              <a key={href} href={href}>
                {name}
              </a>
            ))}
          </nav>
        )}
        <h1>{text}</h1>
      </div>
      <div class="controls">{children}</div>
    </div>
  );
}

export function Card({ title, aside, children }: { title?: string; aside?: ComponentChildren } & Children) {
  return (
    <section class="card" aria-label={title}>
      {title && (
        <div class="card-head">
          <h2>{title}</h2>
          <div class="controls">{aside}</div>
        </div>
      )}
      {children}
    </section>
  );
}

/** A list of names and values. Entries without a value are left out. */
export function Fields({ of }: { of: [string, ComponentChildren][] }) {
  return (
    <dl class="fields">
      {of
        .filter(([, value]) => value || value === 0)
        .map(([name, value]) => (
          <>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </>
        ))}
    </dl>
  );
}

export const pairs = (fields: Field[] | null) => (fields ?? []).map((f): [string, string] => [f.name, f.value]);

export const HeadlineCard = ({ of }: { of: Headline }) => (
  <section class={`card headline ${tones[of.severity]}`} aria-label="Summary">
    <div class="headline-text">
      <SeverityBadge of={of} />
      <strong>{of.summary}</strong>
    </div>
    <Fields
      of={[
        ["Reason", of.reason],
        ["Change", of.change],
        ["Remedy", of.remedy],
      ]}
    />
  </section>
);

export const Summary = ({ of }: { of: Headline }) => (
  <>
    <div class={of.severity === 0 ? "muted" : undefined}>{of.summary}</div>
    <div class="detail clamp" title={of.reason}>
      {of.reason}
    </div>
  </>
);

export const Ago = ({ time }: { time?: string }) =>
  time ? (
    <time dateTime={time} title={utc(time)}>
      {age(time)} ago
    </time>
  ) : null;

/** A link to an object, with its namespace and, if there are several, its region. */
export function Name({ id, href }: { id: Ref; href?: string }) {
  const several = useSession().regions.length > 1;
  return (
    <>
      {href ? (
        <a class="name" href={href}>
          {id.name}
        </a>
      ) : (
        <span class="name">{id.name}</span>
      )}
      <div class="detail">{several ? `${id.region} / ${id.namespace}` : id.namespace}</div>
    </>
  );
}

export const idOf = ({ region, object }: Listed<Resource<unknown, unknown>>): Ref => ({
  region,
  namespace: object.metadata.namespace,
  name: object.metadata.name,
});

export const keyOf = (id: Ref) => `${id.region}/${id.namespace}/${id.name}`;

export const Meter = ({ value, max, label }: { value: number; max: number; label: string }) => (
  <span class="meter">
    <progress value={value} max={Math.max(max, 1)} aria-label={label} />
    {label}
  </span>
);

export const Conditions = ({ of }: { of?: Condition[] }) => (
  <Card title="Conditions">
    <Table
      rows={of}
      empty="No conditions yet"
      columns={[
        { title: "Type", cell: (c) => c.type },
        { title: "Status", cell: (c) => c.status },
        { title: "Reason", cell: (c) => c.reason },
        { title: "Message", wide: true, cell: (c) => c.message },
        { title: "Changed", cell: (c) => <Ago time={c.lastTransitionTime} /> },
      ]}
    />
  </Card>
);
