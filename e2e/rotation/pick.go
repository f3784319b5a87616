package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"time"
)

func runPick(out io.Writer, list, seedText, budgetText string) error {
	seed, err := strconv.ParseUint(seedText, 10, 64)
	if err != nil {
		return fmt.Errorf("SEED=%s is not a non-negative integer", seedText)
	}
	budget, err := time.ParseDuration(budgetText)
	if err != nil {
		return fmt.Errorf("BUDGET=%s is not a duration such as 10m", budgetText)
	}
	_, entries, err := readList(list)
	if err != nil {
		return err
	}
	picked := pick(entries, seed, budget)
	if len(picked) == 0 {
		return fmt.Errorf("no test in %s fits BUDGET=%s", list, budgetText)
	}
	for _, e := range picked {
		fmt.Fprintln(out, e.suite, e.test, e.duration)
	}
	return nil
}

// pick goes through the tests in a seeded order, and takes each that still fits the budget.
func pick(entries []entry, seed uint64, budget time.Duration) (picked []entry) {
	for _, i := range rand.New(rand.NewPCG(seed, 0)).Perm(len(entries)) {
		if e := entries[i]; e.duration <= budget {
			picked, budget = append(picked, e), budget-e.duration
		}
	}
	return picked
}
