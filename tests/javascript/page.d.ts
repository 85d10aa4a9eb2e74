// The globals that the classic scripts of xterm.js and Ace define.

interface XtermClasses {
  Terminal: typeof import("@xterm/xterm").Terminal;
  ClipboardAddon: typeof import("@xterm/addon-clipboard").ClipboardAddon;
  FitAddon: typeof import("@xterm/addon-fit").FitAddon;
  Unicode11Addon: typeof import("@xterm/addon-unicode11").Unicode11Addon;
  WebglAddon: typeof import("@xterm/addon-webgl").WebglAddon;
}

interface Window {
  // In `serve`: see paxos_tui/web/xterm.py.
  xterm: XtermClasses;

  // In the site.
  explainMissingFile?: () => Promise<string>; // from startup.js, unless the host forbids that
  Terminal: XtermClasses["Terminal"];
  ClipboardAddon: typeof import("@xterm/addon-clipboard");
  FitAddon: typeof import("@xterm/addon-fit");
  Unicode11Addon: typeof import("@xterm/addon-unicode11");
  WebglAddon: typeof import("@xterm/addon-webgl");
}

declare const ace: typeof import("ace-builds");
