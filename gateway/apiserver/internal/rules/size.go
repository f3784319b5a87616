package rules

import (
	"fmt"
	"regexp"

	"k8s.io/apimachinery/pkg/api/resource"
)

var size = regexp.MustCompile(`^\d{1,18}(\.\d{1,9})?([KMGTP]i|[mkMGTP]|e\d{1,2})?$`)

// parseSize converts a decoded JSON string or number. It returns nil for nil.
func parseSize(value any) (*resource.Quantity, error) {
	if value == nil {
		return nil, nil
	}
	text := fmt.Sprint(value)
	if !size.MatchString(text) {
		return nil, fmt.Errorf("%.70q must be a size such as 32Mi, or 0", text)
	}
	quantity, err := resource.ParseQuantity(text)
	return &quantity, err
}
