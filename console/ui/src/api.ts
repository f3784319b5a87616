import { useEffect, useState } from "preact/hooks";

export interface Problem {
  reason: "BadRequest" | "Unauthorized" | "Forbidden" | "NotFound" | "Loading" | "Unavailable" | "Disconnected";
  message: string;
}

export interface Result<T> {
  data?: T;
  warnings?: string[];
  error?: Problem;
  /** When data was received, in Unix milliseconds. */
  at?: number;
}

const tokenKey = "metapilot-token";

// The token of a loopback run is shared between tabs, so that links open. A Kubernetes token stays in its tab.
export function takeTokenFromLink() {
  const token = new URLSearchParams(location.hash.slice(1)).get("token");
  if (token) {
    if (location.protocol === "http:") {
      sessionStorage.removeItem(tokenKey);
      localStorage.setItem(tokenKey, token);
    }
    history.replaceState(null, "", location.pathname + location.search);
  }
}

export const storedToken = () => sessionStorage.getItem(tokenKey) ?? localStorage.getItem(tokenKey);

export function setToken(token: string) {
  localStorage.removeItem(tokenKey);
  if (token) sessionStorage.setItem(tokenKey, token);
  else sessionStorage.removeItem(tokenKey);
  location.reload();
}

async function request<T>(path: string, signal: AbortSignal): Promise<Result<T>> {
  const token = storedToken();
  try {
    const response = await fetch(`/api${path}`, {
      headers: token ? { Authorization: `Bearer ${token}` } : {},
      signal: AbortSignal.any([signal, AbortSignal.timeout(70_000)]),
    });
    return { ...(await response.json()), at: Date.now() };
  } catch {
    return { error: { reason: "Disconnected", message: "The console's server does not respond." } };
  }
}

/** A failure that may pass keeps the last data on the screen. A lost permission does not. */
const isTransient = (problem?: Problem) => problem?.reason === "Disconnected" || problem?.reason === "Unavailable";

const resourceOf = (path: string) => path.split("?")[0];

/**
 * Polls an API path while the tab is visible. With an interval of 0 it stops after the first success. When only the
 * query changes, the previous data stays until the response arrives, so that lists do not flicker.
 */
export function useApi<T>(path: string, seconds: number): Result<T> {
  const [state, setState] = useState<{ path: string; result: Result<T> }>();
  useEffect(() => {
    const stop = new AbortController();
    let timer: number | undefined;
    async function poll() {
      const result = await request<T>(path, stop.signal);
      if (stop.signal.aborted) return;
      setState((last) => ({
        path,
        result: isTransient(result.error) && last?.path === path ? { ...last.result, error: result.error } : result,
      }));
      if (!result.error && seconds === 0) return;
      const delay = result.error?.reason === "Loading" ? 0.3 : result.error ? 3 : seconds;
      timer = setTimeout(whenVisible, delay * 1000);
    }
    function whenVisible() {
      if (document.hidden) document.addEventListener("visibilitychange", poll, { once: true, signal: stop.signal });
      else poll();
    }
    poll();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [path, seconds]);
  return state && resourceOf(state.path) === resourceOf(path) ? state.result : {};
}
