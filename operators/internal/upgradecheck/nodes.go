package upgradecheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/operators/internal/versions"
)

// maxKubeletSkew is how many minor versions a kubelet may be older than the API servers.
const maxKubeletSkew = 3

// skewedNodes describes the nodes whose kubelet the target minor version does not support. It reads them as a table,
// which is a small fraction of the objects' size. A node without a kubelet version is left out.
func skewedNodes(ctx context.Context, api kubernetes.Interface, target int) (skewed []string, err error) {
	raw, err := api.CoreV1().RESTClient().Get().Resource("nodes").Param("includeObject", string(metav1.IncludeNone)).
		SetHeader("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io").DoRaw(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing Nodes: %w", err)
	}
	var table metav1.Table
	if err := json.Unmarshal(raw, &table); err != nil {
		return nil, fmt.Errorf("decoding the table of Nodes: %w", err)
	}
	column := slices.IndexFunc(table.ColumnDefinitions, func(c metav1.TableColumnDefinition) bool { return c.Name == "Version" })
	for _, row := range table.Rows {
		if column < 0 || column >= len(row.Cells) {
			return nil, errors.New("the table of Nodes has no Version column")
		}
		kubelet := fmt.Sprint(row.Cells[column])
		if minor := versions.Minor(kubelet); minor != 0 && (minor > target || minor < target-maxKubeletSkew) {
			skewed = append(skewed, fmt.Sprintf("node %v runs %.40s", row.Cells[0], kubelet))
		}
	}
	return skewed, nil
}
