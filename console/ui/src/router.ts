import { useEffect, useState } from "preact/hooks";
import type { Ref } from "./types";

export type Params = Record<string, string | undefined>;

export function withQuery(path: string, params: Params): string {
  const query = new URLSearchParams(Object.entries(params).filter((entry): entry is [string, string] => !!entry[1]));
  return query.size > 0 ? `${path}?${query}` : path;
}

/** The path of one object, for both a page and its API. */
export function pathOf(kind: string, ref: Ref, suffix = "", params: Params = {}): string {
  const path = `/${kind}/${encodeURIComponent(ref.namespace)}/${encodeURIComponent(ref.name)}${suffix}`;
  return withQuery(path, { region: ref.region, ...params });
}

export const query = (): Params => Object.fromEntries(new URLSearchParams(location.search));

/** The current URL with some parameters changed. */
export const changed = (params: Params) => withQuery(location.pathname, { ...query(), ...params });

export function navigate(url: string, replace = false) {
  history[replace ? "replaceState" : "pushState"](null, "", url);
  dispatchEvent(new PopStateEvent("popstate"));
}

function followLink(event: MouseEvent) {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  const modified = event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey;
  if (link && !modified && !link.target && !link.hash && link.origin === location.origin) {
    event.preventDefault();
    navigate(link.href);
  }
}

/** Renders again whenever the URL changes, and turns clicks on links into such changes. */
export function useLocation(): URL {
  const [href, setHref] = useState(location.href);
  useEffect(() => {
    const listeners = new AbortController();
    addEventListener("popstate", () => setHref(location.href), listeners);
    addEventListener("click", followLink, listeners);
    return () => listeners.abort();
  }, []);
  return new URL(href);
}
