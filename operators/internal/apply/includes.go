package apply

// Includes reports whether a live object has every field of the wanted one. Lists must match element by element.
func Includes(live, wanted map[string]any) bool { return includes(live, wanted) }
