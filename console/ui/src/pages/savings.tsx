import { useApi } from "../api";
import { Code, Period, RegionSelect, Tabs } from "../components/controls";
import { Card, Fields, keyOf, Name, pairs, Title } from "../components/layout";
import { Loaded, State } from "../components/states";
import { Pager, Table } from "../components/table";
import { bytes, cores, count } from "../format";
import { changed, navigate, pathOf, query, withQuery } from "../router";
import type { Amounts, Field, Page } from "../types";

interface Sums {
  name: string;
  tenants: number;
  requested: Amounts;
  done: Amounts;
  pending: Amounts;
  blocked: Amounts;
}

interface Saving {
  region: string;
  namespace: string;
  tenant: string;
  component: string;
  change: string;
  saved: Amounts;
  record?: string;
  evidence: Field[] | null;
  enable?: { manifest: string; values?: string };
}

interface Savings extends Page<Saving> {
  sums: Sums;
  groups: Sums[];
}

const states = [
  ["pending", "Dry run or pending", "progress"],
  ["blocked", "Blocked", "warning"],
  ["done", "Done", "healthy"],
] as const;

const Amount = ({ of }: { of: Amounts }) =>
  of.cpu || of.memory ? `${cores(of.cpu)} · ${bytes(of.memory)}` : <span class="muted">–</span>;

function Totals({ sums, state, since }: { sums: Sums; state: string; since: string }) {
  return (
    <nav class="tiles" aria-label="State of the changes">
      {states.map(([name, title, tone]) => (
        <a
          key={name}
          class={`tile ${tone}`}
          href={changed({ state: name, page: "" })}
          aria-current={name === state || undefined}
        >
          <span class="dot">{name === "done" ? `Done in ${since}` : title}</span>{" "}
          <strong>
            <Amount of={sums[name]} />
          </strong>
        </a>
      ))}
      <div class="tile">
        <span>Requested now</span>
        <strong>
          <Amount of={sums.requested} />
        </strong>
      </div>
    </nav>
  );
}

// The server lists all nodes for this, so it is refreshed seldom.
function Unused() {
  const path = withQuery("/savings/unused", { region: query().region });
  const { data } = useApi<{ region: string; message: string; remedy: string }[]>(path, 300);
  if (!data?.length) return null;
  return (
    <Card title="Unused savings">
      {data.map(({ region, message, remedy }) => (
        <p key={region}>
          In {region}, {message}. To save it, {remedy}.
        </p>
      ))}
    </Card>
  );
}

function Grouping({ by }: { by: string }) {
  const options: [string, string][] = [
    ["owner", "Owner"],
    ["component", "Component"],
  ];
  return (
    <>
      <Tabs param="by" label="Group by" value={by} options={options} resets={["group"]} />
      <input
        aria-label="Group by label"
        placeholder="or a label key, then Enter"
        key={by}
        defaultValue={by.startsWith("label=") ? by.slice("label=".length) : ""}
        onKeyDown={(event) => {
          const key = event.currentTarget.value.trim();
          if (event.key === "Enter") navigate(changed({ by: key && `label=${key}`, group: "", page: "" }));
        }}
      />
    </>
  );
}

const Groups = ({ groups, by }: { groups: Sums[]; by: string }) => (
  <Card title={`By ${by.replace("=", " ")}`} aside={<Grouping by={by} />}>
    <div class="capped">
      <Table
        rows={groups}
        rowKey={(group) => group.name}
        empty="No ClusterScalers yet"
        columns={[
          { title: "Group", wide: true, cell: (g) => <a href={changed({ group: g.name, page: "" })}>{g.name}</a> },
          { title: "Tenants", numeric: true, cell: (g) => count(g.tenants) },
          ...states.map(([name, title]) => ({ title, numeric: true, cell: (g: Sums) => <Amount of={g[name]} /> })),
          { title: "Requested now", numeric: true, cell: (g) => <Amount of={g.requested} /> },
        ]}
      />
    </div>
  </Card>
);

function Item({ saving }: { saving: Saving }) {
  const { component, record, enable } = saving;
  const id = { ...saving, name: saving.tenant };
  return (
    <details class="item">
      <summary>
        <div>
          <Name id={id} />
        </div>
        <div>{component}</div>
        <div class="muted">{saving.change.replaceAll("->", "→")}</div>
        <strong class="numeric">
          <Amount of={saving.saved} />
        </strong>
      </summary>
      <div class="split even">
        <div>
          <h3>Evidence</h3>
          <Fields of={pairs(saving.evidence)} />
          <p class="controls">
            <a href={pathOf("tenants", id, "", { component })}>Usage and history</a>
            {record && <a href={pathOf("records", { ...id, name: record })}>Decision record</a>}
          </p>
        </div>
        {enable && (
          <div>
            <h3>To enable it, commit one of these</h3>
            <Code title="Merge into the ClusterScaler" text={enable.manifest} />
            {enable.values && <Code title="Merge into the values of the region chart" text={enable.values} />}
          </div>
        )}
      </div>
    </details>
  );
}

export function SavingsPage() {
  const params = query();
  const { state = "pending", by = "owner", since = "7d", group } = params;
  const result = useApi<Savings>(withQuery("/savings", params), 10);
  const title = `${states.find(([name]) => name === state)?.[1]}${group ? `: ${group}` : ""}`;
  return (
    <>
      <Title text="Savings">
        <RegionSelect />
        <Period value={since} options={["24h", "7d", "30d"]} />
      </Title>
      <Loaded result={result}>
        {(data) => (
          <>
            <Totals sums={data.sums} state={state} since={since} />
            <Unused />
            <Groups groups={data.groups} by={by} />
            <Card title={title} aside={group && <a href={changed({ group: "", page: "" })}>Show all groups</a>}>
              {data.items.map((saving) => (
                <Item
                  key={keyOf({ ...saving, name: `${saving.tenant}/${saving.component}/${saving.record}` })}
                  saving={saving}
                />
              ))}
              {data.total === 0 && <State title="No such scale-downs">A scale-down needs enough usage history.</State>}
              <Pager of={data} />
            </Card>
            <p class="detail">Amounts are the requests that a change frees, summed over all pods.</p>
          </>
        )}
      </Loaded>
    </>
  );
}
