import type { ComponentChildren } from "preact";
import { type Problem, type Result, setToken } from "../api";
import { utc } from "../format";

export function State({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="state" role="status">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

function SignIn({ message }: { message: string }) {
  return (
    <form
      class="card sign-in"
      onSubmit={(event) => {
        event.preventDefault();
        setToken(String(new FormData(event.currentTarget).get("token")).trim());
      }}
    >
      <h2>Sign in</h2>
      <p class="muted">{message}</p>
      <input
        name="token"
        type="password"
        aria-label="Token"
        placeholder="Token"
        autocomplete="off"
        required
        pattern="\s*[!-~]+\s*"
        title="One token, without spaces"
      />
      <button type="submit" class="primary">
        Sign in
      </button>
    </form>
  );
}

const titles: Record<Problem["reason"], string> = {
  BadRequest: "Invalid request",
  Unauthorized: "Sign in",
  Forbidden: "Forbidden",
  NotFound: "Not found",
  Loading: "Loading…",
  Unavailable: "Unavailable",
  Disconnected: "Disconnected",
};

/** Shows the data of a result, or the state that explains why there is none. */
export function Loaded<T>({ result, children }: { result: Result<T>; children: (data: T) => ComponentChildren }) {
  const { data, error, warnings, at } = result;
  if (error?.reason === "Unauthorized") return <SignIn message={error.message} />;
  if (data === undefined) return <State title={titles[error?.reason ?? "Loading"]}>{error?.message}</State>;
  return (
    <>
      <div class="notices" role="status">
        {error && (
          <p class="notice critical">
            <strong>{titles[error.reason]}.</strong> {error.message} Showing data from {utc(at ?? 0)}; retrying.
          </p>
        )}
        {[...new Set(warnings)].map((warning) => (
          <p key={warning} class="notice warning">
            {warning}
          </p>
        ))}
      </div>
      {children(data)}
    </>
  );
}
