const digits = (value: number) => value.toLocaleString("en-US", { maximumFractionDigits: value < 100 ? 1 : 0 });

export const count = (value: number) => value.toLocaleString("en-US");

export const plural = (value: number, noun: string) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;

export function bytes(value: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${digits(value / 1024 ** power)} ${units[power]}`;
}

export function cores(millicores: number): string {
  if (millicores > 0 && millicores < 1000) return `${Math.round(millicores)}m`;
  const text = digits(millicores / 1000);
  return `${text} ${text === "1" ? "core" : "cores"}`;
}

export function age(time: string | number): string {
  const seconds = Math.max(0, (Date.now() - new Date(time).getTime()) / 1000);
  if (seconds < 120) return `${Math.floor(seconds)}s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)}h`;
  return `${Math.floor(seconds / 86400)}d`;
}

export const utc = (time: string | number) => `${new Date(time).toISOString().slice(0, 19).replace("T", " ")} UTC`;

/** Splits a phase such as CleaningUp into words. */
export const words = (name: string) => name.replace(/([a-z])([A-Z])/g, (_, a, b) => `${a} ${b.toLowerCase()}`);

/** A Kubernetes quantity with its resource. Memory that is a plain number of bytes gets a unit. */
export const quantity = (resource: string, value: string) =>
  `${resource} ${resource === "memory" && /^\d+$/.test(value) ? bytes(Number(value)) : value}`;
