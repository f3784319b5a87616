import { render } from "preact";
import { takeTokenFromLink } from "./api";
import { App } from "./app";
import { applyTheme } from "./components/theme";

takeTokenFromLink();
// Opening the link of a new run in the same tab changes only the fragment.
addEventListener("hashchange", () => location.hash.startsWith("#token=") && location.reload());
applyTheme();
render(<App />, document.body);
