import { useApi } from "../api";
import { Ago, Badge, Card, Conditions, Fields, HeadlineCard, Meter, Title } from "../components/layout";
import { Phase, Steps } from "../components/phases";
import { Loaded } from "../components/states";
import { Table } from "../components/table";
import { plural, quantity, words } from "../format";
import { pathOf } from "../router";
import type { Listed, Ref, Resource } from "../types";

interface Move {
  namespace: string;
  name: string;
  node: string;
  strategy: string;
  message?: string;
}

interface Plan {
  freed?: Record<string, string>;
  tenants: number;
  omittedPods?: number;
  pods?: (Move & { destination?: string; budget?: string; budgetRepair?: string; blockedBy?: string })[];
}

export type NodeOperation = Resource<
  { dryRun?: boolean; paused?: boolean },
  {
    phase: string;
    nodes: { name: string; zone?: string; remainingPods: number }[];
    remainingPods: number;
    blockedPods: number;
    plan: Plan;
    moves: (Move & { time: string })[];
  }
>;

export function Drained({ of }: { of: NodeOperation }) {
  const nodes = of.status?.nodes ?? [];
  const drained = nodes.filter((node) => node.remainingPods === 0).length;
  return <Meter value={drained} max={nodes.length} label={`${drained} of ${plural(nodes.length, "node")}`} />;
}

const Pod = ({ of }: { of: Move }) => (
  <>
    {of.name}
    <div class="detail">{of.namespace}</div>
  </>
);

const Progress = ({ of }: { of: NodeOperation }) => (
  <Card title="Progress" aside={<Phase of={of.status?.phase} />}>
    <div class="card-body">
      <Steps phases={["Planning", "Preparing", "Draining", "Succeeded"]} current={of.status?.phase} />
      <Fields
        of={[
          ["Drained", <Drained key="drained" of={of} />],
          ["Pods left", of.status?.remainingPods],
          ["Blocked pods", of.status?.blockedPods],
          ["Tenants affected", of.status?.plan?.tenants],
          [
            "Frees",
            Object.entries(of.status?.plan?.freed ?? {})
              .map((amount) => quantity(...amount))
              .join(", "),
          ],
        ]}
      />
    </div>
  </Card>
);

const PlanCard = ({ plan }: { plan?: Plan }) => (
  <Card
    title="Plan"
    aside={plan?.omittedPods && <span class="detail">and {plural(plan.omittedPods, "more pod")}</span>}
  >
    <Table
      rows={plan?.pods}
      empty="No pods to move"
      columns={[
        { title: "Pod", cell: (move) => <Pod of={move} /> },
        { title: "Route", cell: (move) => (move.destination ? `${move.node} → ${move.destination}` : move.node) },
        { title: "Strategy", cell: (move) => words(move.strategy) },
        {
          title: "Notes",
          wide: true,
          cell: (move) => (
            <>
              {move.blockedBy && <Badge tone="warning">{move.blockedBy}</Badge>} {move.message}
              <div class="detail">
                {move.budget && [`PodDisruptionBudget ${move.budget}`, move.budgetRepair].filter(Boolean).join(": ")}
              </div>
            </>
          ),
        },
      ]}
    />
  </Card>
);

export function NodeOperationPage({ id }: { id: Ref }) {
  const result = useApi<Listed<NodeOperation>>(pathOf("nodeoperations", id), 1);
  const spec = result.data?.object.spec;
  return (
    <>
      <Title text={id.name} trail={[["Nodes", "/nodes"]]}>
        <span class="chip">{id.namespace}</span>
        {spec?.dryRun && <span class="chip">dry run</span>}
        {spec?.paused && <span class="chip">paused</span>}
      </Title>
      <Loaded result={result}>
        {({ object, headline }) => (
          <>
            <HeadlineCard of={headline} />
            <div class="split even">
              <Progress of={object} />
              <Card title="Nodes">
                <div class="capped">
                  <Table
                    rows={object.status?.nodes}
                    empty="No nodes selected"
                    columns={[
                      { title: "Node", wide: true, cell: (node) => node.name },
                      { title: "Zone", cell: (node) => node.zone },
                      { title: "Pods left", numeric: true, cell: (node) => node.remainingPods },
                    ]}
                  />
                </div>
              </Card>
            </div>
            <Card title="Moving now">
              <Table
                rows={object.status?.moves}
                empty="No pod is being moved"
                columns={[
                  { title: "Pod", cell: (move) => <Pod of={move} /> },
                  { title: "Node", cell: (move) => move.node },
                  { title: "Strategy", cell: (move) => words(move.strategy) },
                  { title: "Status", wide: true, cell: (move) => move.message },
                  { title: "Started", cell: (move) => <Ago time={move.time} /> },
                ]}
              />
            </Card>
            <PlanCard plan={object.status?.plan} />
            <Conditions of={object.status?.conditions} />
          </>
        )}
      </Loaded>
    </>
  );
}
