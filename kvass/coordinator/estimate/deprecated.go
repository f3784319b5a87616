package estimate

// Deprecated: use ScrapeSeries.
const Own = ScrapeSeries
