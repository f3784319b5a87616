import { useApi } from "../api";
import { Code } from "../components/controls";
import { Card, Title } from "../components/layout";
import { Loaded, State } from "../components/states";
import { Table } from "../components/table";
import { bytes } from "../format";
import { changed, navigate, pathOf, query } from "../router";
import type { Ref } from "../types";

interface KeyPage {
  items: { key: string; sizeBytes: number; modRevision: number }[];
  continue?: string;
}

interface Value {
  encoding: string;
  note?: string;
  yaml: string;
}

function KeyList({ id, prefix, after }: { id: Ref; prefix?: string; after?: string }) {
  const result = useApi<KeyPage>(pathOf("etcd", id, "/keys", { prefix, after }), 0);
  return (
    <Loaded result={result}>
      {(page) => (
        <>
          <Table
            rows={page.items}
            rowKey={(item) => item.key}
            empty="No keys with this prefix"
            columns={[
              {
                title: "Key",
                wide: true,
                cell: ({ key }) => (
                  <a class="mono" href={changed({ key })} aria-current={key === query().key || undefined}>
                    {key}
                  </a>
                ),
              },
              { title: "Size", numeric: true, cell: (item) => bytes(item.sizeBytes) },
              { title: "Revision", numeric: true, cell: (item) => item.modRevision },
            ]}
          />
          {(after || page.continue) && (
            <nav class="pager" aria-label="Pages">
              {after && (
                <a class="button" href={changed({ after: "" })}>
                  First page
                </a>
              )}
              {page.continue && (
                <a class="button" href={changed({ after: page.continue })}>
                  Next
                </a>
              )}
            </nav>
          )}
        </>
      )}
    </Loaded>
  );
}

function KeyValue({ id, name }: { id: Ref; name: string }) {
  const result = useApi<Value>(pathOf("etcd", id, "/value", { key: name }), 0);
  return (
    <Loaded result={result}>
      {(value) => (
        <div class="card-body">
          {value.note && <p class="notice info">Note: {value.note}.</p>}
          <Code title={`Stored as ${value.encoding}`} text={value.yaml} />
        </div>
      )}
    </Loaded>
  );
}

export function KeysPage({ id }: { id: Ref }) {
  const { prefix, after, key } = query();
  const trail: [string, string][] = [
    ["etcd", "/etcd"],
    [id.name, pathOf("etcd", id)],
  ];
  return (
    <>
      <Title text="Keys" trail={trail}>
        <input
          key={prefix}
          class="long"
          aria-label="Key prefix"
          placeholder="Prefix, such as /registry/pods/, then Enter"
          defaultValue={prefix}
          onKeyDown={(event) => {
            if (event.key === "Enter") navigate(changed({ prefix: event.currentTarget.value, after: "", key: "" }));
          }}
        />
      </Title>
      <div class="split even">
        <Card>
          <KeyList key={`${prefix} ${after}`} id={id} prefix={prefix} after={after} />
        </Card>
        <div class="sticky">
          <Card title="Value">
            {key ? (
              <KeyValue key={key} id={id} name={key} />
            ) : (
              <State title="Select a key">The values of Secrets are never shown.</State>
            )}
          </Card>
        </div>
      </div>
    </>
  );
}
