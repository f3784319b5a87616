import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { bytes, cores, utc } from "../format";
import type { Point, Series } from "../types";

/** Something that happened at a time, in Unix seconds. */
export interface Mark {
  time: number;
  kind: "kill" | "up" | "down" | "other";
  /** The change was not applied. */
  hollow?: boolean;
  title: string;
  href?: string;
}

// The plots and the lane of marks have the same margins (see .lane), so that they share one time axis.
const axisWidth = 76;
const rightPadding = 16;
const height = 190;

/** Resolves a color of the theme, because a canvas cannot use CSS variables. */
function color(name: string): string {
  const probe = document.body.appendChild(document.createElement("span"));
  probe.style.color = `var(--${name})`;
  const resolved = getComputedStyle(probe).color;
  probe.remove();
  return resolved;
}

/** Puts the series on common times. A size holds until its next change; usage is interrupted where data is missing. */
function align({ usage, request, limit, sparse }: Series, from: number, to: number): uPlot.AlignedData {
  const steps = usage.slice(1).map(([time], i) => time - (usage[i]?.[0] ?? time));
  const usual = steps.toSorted((a, b) => a - b)[steps.length >> 1] ?? 0;
  const used = new Map<number, number | null>(usage);
  usage.forEach(([time], i) => {
    if (!sparse && (steps[i] ?? 0) > 1.5 * usual) used.set(time + usual, null);
  });
  const times = [...new Set([from, to, ...used.keys(), ...[...request, ...limit].map(([time]) => time)])];
  times.sort((a, b) => a - b);
  const held = (points: Point[]) => times.map((time) => points.findLast(([at]) => at <= time)?.[1] ?? null);
  return [times, times.map((time) => used.get(time)), held(request), held(limit)];
}

function drawMarks(plot: uPlot, marks: Mark[]) {
  const { ctx, bbox } = plot;
  const [kill, other] = [color("critical"), color("border-strong")];
  ctx.save();
  ctx.lineWidth = devicePixelRatio;
  for (const mark of marks) {
    const x = Math.round(plot.valToPos(mark.time, "x", true)) + 0.5;
    ctx.strokeStyle = mark.kind === "kill" ? kill : other;
    ctx.setLineDash(mark.kind === "kill" ? [] : [3, 3]);
    ctx.beginPath();
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
  }
  ctx.restore();
}

interface PlotProps {
  resource: "Memory" | "CPU";
  series: Series;
  from: number;
  to: number;
  marks: Mark[];
}

function timeLabel(time: number): string {
  const text = utc(time * 1000);
  return time % 86400 === 0 ? text.slice(5, 10) : text.slice(11, time % 60 === 0 ? 16 : 19);
}

function options({ resource, series, from, to, marks }: PlotProps, width: number): uPlot.Options {
  const format = resource === "Memory" ? bytes : cores;
  const value: uPlot.Series.Value = (plot, amount, index, cursor) => {
    const shown = cursor === null ? [...(plot.data[index] ?? [])].findLast((v) => v != null) : amount;
    return shown == null ? "–" : format(shown);
  };
  const stepped = { value, paths: uPlot.paths.stepped?.({ align: 1 }), points: { show: false }, width: 1.5 };
  const grid = { stroke: color("border"), width: 1 };
  const axis = { stroke: color("muted"), grid, ticks: { show: false }, font: "12px system-ui, sans-serif" };
  return {
    width,
    height,
    padding: [10, rightPadding, 0, 0],
    tzDate: (time) => uPlot.tzDate(new Date(time * 1000), "Etc/UTC"),
    cursor: { sync: { key: "tenant" }, drag: { x: false, y: false }, y: false },
    scales: { x: { range: [from, to] }, y: { range: (_, __, max) => [0, (max || 1) * 1.1] } },
    axes: [
      { ...axis, size: 26, space: 80, grid: { show: false }, values: (_, times) => times.map(timeLabel) },
      {
        ...axis,
        size: axisWidth,
        incrs: resource === "Memory" ? Array.from({ length: 50 }, (_, power) => 2 ** power) : undefined,
        values: (_, amounts) => amounts.map((amount) => (amount ? format(amount) : "0")),
      },
    ],
    series: [
      { label: resource, value: (_, time) => (time == null ? "latest" : utc(time * 1000)) },
      {
        label: "Usage",
        value,
        stroke: color("accent"),
        ...(series.sparse || series.usage.length === 1
          ? { paths: () => null, points: { show: true, size: 7, fill: color("accent") } }
          : { width: 2, fill: color("accent-fill"), points: { show: false } }),
      },
      { ...stepped, label: "Request", stroke: color("healthy"), dash: [6, 4] },
      { ...stepped, label: "Limit", stroke: color("warning") },
    ],
    hooks: { draw: [(plot) => drawMarks(plot, marks)] },
  };
}

export function Plot(props: PlotProps) {
  const container = useRef<HTMLDivElement>(null);
  const [theme, setTheme] = useState(0);
  useEffect(() => {
    const listeners = new AbortController();
    addEventListener("themechange", () => setTheme((n) => n + 1), listeners);
    return () => listeners.abort();
  }, []);
  // Polling makes new objects with the same content, which must not reset the cursor.
  const content = JSON.stringify([props, theme]);
  useEffect(() => {
    const element = container.current;
    if (!element) return undefined;
    const [current]: [PlotProps] = JSON.parse(content);
    const data = align(current.series, current.from, current.to);
    const plot = new uPlot(options(current, element.clientWidth), data, element);
    const observer = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      plot.destroy();
    };
  }, [content]);
  return <div ref={container} class="plot" />;
}

const symbols = { kill: "✕", up: "▲", down: "▼", other: "◆" };
const hollowSymbols = { kill: "✕", up: "△", down: "▽", other: "◇" };

function LaneRow({ title, marks, from, to }: { title: string; marks: Mark[]; from: number; to: number }) {
  return (
    <div class="lane">
      <span class="detail">{title}</span>
      <div>
        {marks.map((mark) => {
          const label = `${utc(mark.time * 1000)}: ${mark.title}`;
          const style = { left: `${(100 * (mark.time - from)) / (to - from)}%` };
          return (
            <a key={label} class={`mark ${mark.kind}`} style={style} href={mark.href} title={label} aria-label={label}>
              {(mark.hollow ? hollowSymbols : symbols)[mark.kind]}
            </a>
          );
        })}
      </div>
    </div>
  );
}

export const Lanes = ({ marks, from, to }: { marks: Mark[]; from: number; to: number }) => (
  <div class="lanes">
    <LaneRow title="OOM kills" marks={marks.filter((mark) => mark.kind === "kill")} from={from} to={to} />
    <LaneRow title="Decisions" marks={marks.filter((mark) => mark.kind !== "kill")} from={from} to={to} />
  </div>
);
