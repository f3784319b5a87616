package model

// Candidates is the number of algorithms that are scored for each container.
const Candidates = 5

// Learned is the state of the auto algorithm. Package estimator updates it, and it is checkpointed with the history. Keep
// it small: one more byte moves Container to an allocation size class that is 128 bytes larger.
type Learned struct {
	Scores [Candidates]Score
	Held   float32 // the last recommendation, in millicores or bytes
	Slot   uint8   // the last scored slot, modulo 256
	Raised uint8   // slots since the last increase; saturates at 255
	Chosen uint8   // index of the selected algorithm; unused for CPU
	Slots  uint8   // memory: slots in which another algorithm scored better; CPU: unused capacity towards a decrease
}

// Score is the result of backtesting one algorithm, as moving averages.
type Score struct {
	Held    float32 // the simulated request, in millicores or bytes
	Over    float32 // share of the request that was not used
	Under   float32 // share of slots in which usage exceeded the request
	Changes float32 // changes of the request per slot
}
