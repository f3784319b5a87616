import { useEffect, useRef } from "preact/hooks";
import { setToken, storedToken, useApi } from "./api";
import { Loaded, State } from "./components/states";
import { ThemeSelect } from "./components/theme";
import { EtcdPage } from "./pages/etcd";
import { EtcdClusterPage } from "./pages/etcd-cluster";
import { FleetPage } from "./pages/fleet";
import { KeysPage } from "./pages/keys";
import { NodeOperationPage } from "./pages/node-operation";
import { NodesPage } from "./pages/nodes";
import { RecordPage } from "./pages/record";
import { SavingsPage } from "./pages/savings";
import { TenantPage } from "./pages/tenant";
import { useLocation } from "./router";
import { SessionContext } from "./session";
import type { Session } from "./types";

const sections = [
  { title: "Fleet", href: "/", kinds: ["", "tenants", "records"] },
  { title: "Savings", href: "/savings", kinds: ["savings"] },
  { title: "etcd", href: "/etcd", kinds: ["etcd"] },
  { title: "Nodes", href: "/nodes", kinds: ["nodes", "nodeoperations"] },
];

function Route({ url }: { url: URL }) {
  const [kind = "", namespace = "", name = "", ...rest] = url.pathname.split("/").filter(Boolean);
  const id = { region: url.searchParams.get("region") ?? "", namespace, name };
  switch ([kind, namespace && "*", name && "*", ...rest].filter(Boolean).join("/")) {
    case "":
      return <FleetPage />;
    case "tenants/*/*":
      return <TenantPage id={id} />;
    case "records/*/*":
      return <RecordPage id={id} />;
    case "savings":
      return <SavingsPage />;
    case "etcd":
      return <EtcdPage />;
    case "etcd/*/*":
      return <EtcdClusterPage id={id} />;
    case "etcd/*/*/keys":
      return <KeysPage id={id} />;
    case "nodes":
      return <NodesPage />;
    case "nodeoperations/*/*":
      return <NodeOperationPage id={id} />;
    default:
      return <State title="Page not found">There is no page at this address.</State>;
  }
}

function Header({ url, session }: { url: URL; session?: Session }) {
  const kind = url.pathname.split("/")[1] ?? "";
  const kvass = session?.regions.filter((region) => region.kvassURL) ?? [];
  return (
    <header class="top">
      <a class="skip" href="#main">
        Skip to content
      </a>
      <a class="brand" href="/">
        <img src="/assets/icon.svg" alt="" width="24" height="24" />
        Metapilot
      </a>
      <nav aria-label="Main">
        {sections.map(({ title, href, kinds }) => (
          <a key={href} href={href} aria-current={kinds.includes(kind) ? "page" : undefined}>
            {title}
          </a>
        ))}
        {kvass.map((region) => (
          <a key={region.name} href={region.kvassURL} target="_blank" rel="noreferrer">
            kvass{session && session.regions.length > 1 && ` ${region.name}`} ↗
          </a>
        ))}
      </nav>
      <span class="muted" title={session?.version}>
        {session?.user ?? session?.regions.map((region) => region.name).join(", ")}
      </span>
      {session?.user && storedToken() && (
        <button type="button" onClick={() => setToken("")}>
          Sign out
        </button>
      )}
      <ThemeSelect />
    </header>
  );
}

export function App() {
  const url = useLocation();
  const session = useApi<Session>("/session", 0);
  const main = useRef<HTMLElement>(null);
  const shownPath = useRef(url.pathname);
  useEffect(() => {
    if (shownPath.current === url.pathname) return;
    shownPath.current = url.pathname;
    main.current?.focus();
    scrollTo(0, 0);
  }, [url.pathname]);
  return (
    <>
      <Header url={url} session={session.data} />
      <main id="main" ref={main} tabIndex={-1}>
        <Loaded result={session}>
          {(data) => (
            <SessionContext.Provider value={data}>
              <Route key={url.pathname} url={url} />
            </SessionContext.Provider>
          )}
        </Loaded>
      </main>
    </>
  );
}
