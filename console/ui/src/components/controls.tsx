import { useEffect, useRef, useState } from "preact/hooks";
import { changed, navigate, query } from "../router";
import { useSession } from "../session";

// Every control keeps its value in the URL, so that each view can be linked.

export function Search({ param = "q", label }: { param?: string; label: string }) {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (param !== "q") return undefined;
    const listeners = new AbortController();
    const focus = (event: KeyboardEvent) => {
      if (event.key === "/" && !(event.target instanceof HTMLInputElement)) {
        event.preventDefault();
        input.current?.focus();
      }
    };
    addEventListener("keydown", focus, listeners);
    return () => listeners.abort();
  }, [param]);
  return (
    <input
      ref={input}
      type="search"
      aria-label={label}
      placeholder={param === "q" ? `${label} ( / )` : label}
      value={query()[param] ?? ""}
      onInput={(event) => navigate(changed({ [param]: event.currentTarget.value, page: "" }), true)}
    />
  );
}

export function Select({ param, label, options }: { param: string; label: string; options: string[] }) {
  const value = query()[param] ?? "";
  return (
    <select
      aria-label={label}
      value={value}
      onChange={(event) => navigate(changed({ [param]: event.currentTarget.value, page: "" }))}
    >
      <option value="">{label}</option>
      {[...new Set([...options, value])].filter(Boolean).map((option) => (
        <option key={option}>{option}</option>
      ))}
    </select>
  );
}

export function RegionSelect() {
  const names = useSession().regions.map((region) => region.name);
  return names.length > 1 ? <Select param="region" label="All regions" options={names} /> : null;
}

interface TabsProps {
  param: string;
  label: string;
  value: string;
  /** Values with their titles. */
  options: [string, string][];
  /** Parameters that lose their meaning when this one changes. */
  resets?: string[];
}

export function Tabs({ param, label, value, options, resets = [] }: TabsProps) {
  const cleared = Object.fromEntries(["page", ...resets].map((name) => [name, ""]));
  return (
    <nav class="tabs" aria-label={label}>
      {options.map(([option, title]) => (
        <a key={option} href={changed({ ...cleared, [param]: option })} aria-current={option === value || undefined}>
          {title}
        </a>
      ))}
    </nav>
  );
}

export const Period = ({ value, options }: { value: string; options: string[] }) => (
  <Tabs param="since" label="Period" value={value} options={options.map((option) => [option, option])} />
);

export function Code({ title, text }: { title: string; text: string }) {
  const [outcome, setOutcome] = useState<{ text: string; label: string }>();
  async function copy() {
    try {
      await navigator.clipboard.writeText(text);
      setOutcome({ text, label: "Copied" });
    } catch {
      setOutcome({ text, label: "Blocked: select the text" });
    }
  }
  return (
    <figure class="code">
      <figcaption>
        {title}
        <button type="button" onClick={copy} aria-live="polite">
          {outcome?.text === text ? outcome.label : "Copy"}
        </button>
      </figcaption>
      <pre>{text}</pre>
    </figure>
  );
}
