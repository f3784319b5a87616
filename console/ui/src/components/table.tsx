import type { ComponentChildren } from "preact";
import { count } from "../format";
import { changed, query } from "../router";
import type { Page } from "../types";
import { State } from "./states";

export interface Column<T> {
  title: string;
  cell: (row: T) => ComponentChildren;
  numeric?: boolean;
  /** The column takes the remaining width, and wraps. */
  wide?: boolean;
  /** The value of the URL's sort parameter, and the direction that it sorts in. */
  sort?: [string, "ascending" | "descending"];
}

const classOf = <T,>(column: Column<T>) => (column.numeric ? "numeric" : column.wide ? "wide" : undefined);

function Heading<T>({ column, order }: { column: Column<T>; order: string }) {
  if (!column.sort) return <th class={classOf(column)}>{column.title}</th>;
  const [name, natural] = column.sort;
  const reversed = natural === "ascending" ? "descending" : "ascending";
  return (
    <th class={classOf(column)} aria-sort={order === name ? natural : order === `-${name}` ? reversed : undefined}>
      <a href={changed({ sort: order === name ? `-${name}` : name, page: "" })}>{column.title}</a>
    </th>
  );
}

interface TableProps<T> {
  rows?: T[] | null;
  columns: Column<T>[];
  empty: string;
  hint?: string;
  rowKey?: (row: T) => string;
  defaultSort?: string;
}

export function Table<T>({ rows, columns, empty, hint, rowKey, defaultSort }: TableProps<T>) {
  if (!rows?.length) return <State title={empty}>{hint}</State>;
  return (
    <div class="scroll">
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <Heading key={column.title} column={column} order={query().sort ?? defaultSort ?? ""} />
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={rowKey?.(row) ?? index}>
              {columns.map((column) => (
                <td key={column.title} class={classOf(column)}>
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Pager({ of, param = "page" }: { of: Page<unknown>; param?: string }) {
  const { page, size, total } = of;
  if (total <= size) return null;
  return (
    <nav class="pager" aria-label="Pages">
      <span class="muted">
        {count((page - 1) * size + 1)}–{count(Math.min(total, page * size))} of {count(total)}
      </span>
      {page > 1 && (
        <a class="button" href={changed({ [param]: String(page - 1) })}>
          Previous
        </a>
      )}
      {page * size < total && (
        <a class="button" href={changed({ [param]: String(page + 1) })}>
          Next
        </a>
      )}
    </nav>
  );
}
