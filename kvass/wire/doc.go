// Package wire is the JSON protocol between kvass's coordinator and its sidecars, which may run different versions.
//
// GET /v1/state returns a State. PUT /v1/order takes an Order, and returns a State or a Problem.
package wire
