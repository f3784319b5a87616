const key = "metapilot-theme";
const stored = () => localStorage.getItem(key) ?? "system";

export function applyTheme() {
  document.documentElement.dataset.theme = stored();
  dispatchEvent(new Event("themechange"));
}

matchMedia("(prefers-color-scheme: dark)").addEventListener("change", applyTheme);

export function ThemeSelect() {
  return (
    <select
      aria-label="Theme"
      value={stored()}
      onChange={(event) => {
        localStorage.setItem(key, event.currentTarget.value);
        applyTheme();
      }}
    >
      <option value="system">System theme</option>
      <option value="light">Light</option>
      <option value="dark">Dark</option>
    </select>
  );
}
