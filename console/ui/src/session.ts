import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Session } from "./types";

export const SessionContext = createContext<Session>({ version: "", regions: [] });

export const useSession = () => useContext(SessionContext);
