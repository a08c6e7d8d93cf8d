#!/usr/bin/python3
"""Uses the window as a person does, on a virtual screen: desktop/test.py WIZEFS WIZEFS-DESKTOP FOLDER-FOR-PICTURES

The screen, the session bus and the home folder belong to this test. It plays the tray and the service for notifications itself.
"""
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import dbus
import dbus.service
import gi
from dbus.mainloop.glib import DBusGMainLoop
from gi.repository import GLib

WIZEFS, DESKTOP, PICTURES = (Path(path).resolve() for path in sys.argv[1:])
REQUIRE_TOOLS = os.environ.get("WIZEFS_REQUIRE_TOOLS") == "1"
TRAY, NOTIFICATIONS = "org.kde.StatusNotifierWatcher", "org.freedesktop.Notifications"
# A bus that starts none of this machine's services.
BUS = """<busconfig><listen>unix:dir={}</listen>
<policy context="default"><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>"""
# The longest wait, in seconds. It ends a test that hangs; it does not measure speed.
TIMEOUT = 180
# Rows of pixels: the blue of the page's menu, and the red of the button Decline.
MENU, DECLINE = b"\x0b\x5c\xad" * 100, b"\xb3\x26\x1e" * 60
# What the window's program prints: each step of a load, the page's console, and the end of WebKit's processes.
WINDOW_LOG = PICTURES / "window.log"
started = []


class Panel(dbus.service.FallbackObject):
    icons, notes = [], []

    @dbus.service.method(TRAY, "s")
    def RegisterStatusNotifierItem(self, name):
        self.icons.append(name)

    @dbus.service.method(dbus.PROPERTIES_IFACE, "s", "a{sv}")
    def GetAll(self, _):
        return {"IsStatusNotifierHostRegistered": True}

    @dbus.service.method(NOTIFICATIONS, "susssasa{sv}i", "u")
    def Notify(self, _program, _replaces, _icon, title, text, _actions, _hints, _timeout):
        self.notes.append((title, text))
        return len(self.notes)


def start(*command):
    started.append(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
    return started[-1]


def start_desktop(*args):
    with WINDOW_LOG.open("a") as log:
        environment = {**os.environ, "G_MESSAGES_DEBUG": "wizefs"}
        started.append(subprocess.Popen([DESKTOP, *args], stdout=log, stderr=log, env=environment))
    return started[-1]


def run(*command, check=True):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=check, timeout=TIMEOUT).stdout.strip()


def wizefs(*args, check=True):
    return json.loads(run(WIZEFS, "--json", *args, check=check).split("\n")[-1])


def follows_node(app):
    """Whether the program has a connection to node.sock, from which the node has read everything."""
    # The columns: kind, state, unread bytes, unsent bytes, path, inode, the same two of the peer, processes.
    sockets = [line.split() for line in run("ss", "--unix", "--processes", "--no-header").splitlines()]
    peers = {row[7] for row in sockets if row[4].endswith("node.sock") and row[2] == "0"}
    return any(row[5] in peers and f"pid={app.pid}," in row[-1] for row in sockets)


def until(what, happened):
    deadline = time.monotonic() + TIMEOUT
    while time.monotonic() < deadline:
        while GLib.MainContext.default().iteration(False):
            pass
        if happened():
            print("ok:", what, flush=True)
            return
        time.sleep(0.1)
    picture("failure")
    raise TimeoutError(f"this did not happen: {what}; notifications: {Panel.notes}")


def windows(title):
    """The visible windows with this in their title. The list fails if a window closes while it is read."""
    lines = run("wmctrl", "-l", check=False).splitlines()
    return [line for line in lines if title in line.split(None, 3)[-1]]


def shows(title):
    until(f"the window shows {title}", lambda: windows(title))


def picture(name, row=MENU):
    """Save the screen. Returns whether it has this row of pixels."""
    gi.require_version("Gdk", "3.0")
    from gi.repository import Gdk  # It connects to the screen when it is imported.

    pixels = Gdk.pixbuf_get_from_window(Gdk.get_default_root_window(), 0, 0, 1280, 800)
    pixels.savev(str(PICTURES / f"window-{name}.png"), "png", [], [])
    return row in pixels.get_pixels()


def without_a_tray():
    app = start_desktop()
    shows("Folders")
    until("the page is drawn", lambda: picture("folders"))
    wizefs("stop")
    shows("is not responding")
    # The entry in the menu.
    run(WIZEFS, "ui", "--window", "--quiet")
    shows("Folders")
    until("there is only one window", lambda: len(windows("wizefs")) == 1)
    run("wmctrl", "-c", "wizefs")
    until("closing the window ends the program", lambda: app.poll() == 0)
    assert wizefs("status")["node"]["running"]
    wizefs("stop")


def log_in(home):
    """Start what systemd and the desktop start."""
    assert start_desktop("--login").wait(TIMEOUT) == 0, "nothing starts while login is off"
    if start(WIZEFS, "login", "on").wait(TIMEOUT) == 9:
        assert not REQUIRE_TOOLS, "systemd is not installed"
        print("SKIPPED: the login and the tray, because systemd is not installed")
        sys.exit(0)
    (home / "root/node.conf").write_text('{"mount": ["case"]}')
    unit = (home / ".config/systemd/user/default.target.wants/wizefs.service").read_text()
    start(*shlex.split(unit.split("ExecStart=")[1].split("\n")[0]), "--quiet")
    if os.access("/dev/fuse", os.W_OK):
        until("the folder is connected", (home / "root/mnt/case/report.txt").exists)
    else:
        print("SKIPPED: the mount at login, because there is no /dev/fuse")
    until("the node runs", (home / "root/node.sock").exists)
    return start_desktop("--login")


def call_from_ann(home):
    """Another root calls this one, and keeps both boxes."""
    ann = (WIZEFS, "--root", home / "ann")
    run(*ann, "node", "--site-listen", "127.0.0.1:0")
    for name, root in [("ann", ann), ("bob", (WIZEFS,))]:
        run(*root, "box", "use", json.loads(run(*ann, "box", "add", name, "--json"))["line"])
        run(*root, "contact", "card", "-o", home / f"{name}.card")
    run(*ann, "contact", "add", "bob", home / "bob.card")
    wizefs("contact", "add", "ann", home / "ann.card")
    offer = '{"call": {"step": "offer", "sdp": "v=0"}}'
    run("curl", "-sf", "--unix-socket", home / "ann/node.sock", "-d", offer, "http://localhost/v1/messages/bob")


def answer_in_browser(home):
    """The window rings, and its first button opens the conversation in a browser."""
    opened = home / "opened"
    (home / "bin").mkdir()
    (home / "bin/xdg-open").write_text(f'#!/bin/sh\necho "$1" > {opened}.new; mv {opened}.new {opened}\n')
    (home / "bin/xdg-open").chmod(0o755)
    until("the window rings", lambda: picture("ringing", DECLINE))
    run("xdotool", "key", "Tab", "Return")
    until("the browser opens", opened.exists)
    assert re.fullmatch(r"http://127\.0\.0\.1:\d+/ui/#ticket=[0-9a-f]+/messages/ann\n", opened.read_text())


def with_a_tray(home, bus):
    bus.request_name(TRAY)
    app = log_in(home)
    until("the icon is in the tray", lambda: Panel.icons)
    until("the program follows the node", lambda: follows_node(app))
    wizefs("verify", "case")
    until("a check is reported", lambda: ("case", "Everything matches") in Panel.notes)
    call_from_ann(home)
    until("a call is announced", lambda: ("ann is calling", "Open wizefs to answer") in Panel.notes)
    assert not windows("wizefs")
    bus.call_blocking(Panel.icons[0], "/StatusNotifierItem", "org.kde.StatusNotifierItem", "Activate", "ii", (0, 0))
    shows("Folders")
    answer_in_browser(home)
    run("wmctrl", "-c", "wizefs")
    until("closing the window hides it", lambda: not windows("wizefs"))
    (home / "root/buckets/case/data/report.txt").write_text("changed")
    wizefs("verify", "case", check=False)
    until("damage is reported", lambda: ("case", "Some files are not what was recorded") in Panel.notes)
    until("it is a problem", lambda: any(title == "wizefs needs attention" and "case" in text for title, text in Panel.notes))
    assert start_desktop().wait(TIMEOUT) == 0
    shows("Folders")
    menu = dbus.Interface(bus.get_object(Panel.icons[0], "/MenuBar"), "com.canonical.dbusmenu")
    _, (_, _, items) = menu.GetLayout(0, -1, [])
    menu.Event(next(item for item, fields, _ in items if "Quit" in fields["label"]), "clicked", "", 0, ignore_reply=True)
    until("Quit ends the program", lambda: app.poll() == 0)


def begin_session(home):
    path = f"{home}/bin:{WIZEFS.parent}:{DESKTOP.parent}:{os.environ['PATH']}"
    os.environ.clear()
    os.environ.update(PATH=path, HOME=str(home), XDG_RUNTIME_DIR=str(home), LANG="C.UTF-8", NO_AT_BRIDGE="1", GSETTINGS_BACKEND="memory")
    os.environ.update(WIZEFS_ROOT=str(home / "root"), WIZEFS_LISTEN="127.0.0.1:0", WIZEFS_GRPC_LISTEN="off")
    screen = start("Xvfb", "-displayfd", "1", "-screen", "0", "1280x800x24", "-nolisten", "tcp", "-noreset")
    os.environ["DISPLAY"] = ":" + screen.stdout.readline().strip()
    (home / "bus.conf").write_text(BUS.format(home))
    address = start("dbus-daemon", f"--config-file={home}/bus.conf", "--print-address").stdout.readline().strip()
    os.environ.update(DBUS_SESSION_BUS_ADDRESS=address, DBUS_SYSTEM_BUS_ADDRESS=address)
    start("openbox", "--startup", f"touch {home}/managed")
    until("the screen is ready", (home / "managed").exists)
    bus = dbus.bus.BusConnection(address, mainloop=DBusGMainLoop())
    bus.request_name(NOTIFICATIONS)
    Panel(bus, "/")
    return bus


def end_of(log):
    lines = log.read_text(errors="replace").splitlines() if log.exists() else []
    return "\n".join([line for line in lines if line][-30:])


def evidence(home):
    """What tells the causes of a blank window apart: a load that failed or hangs, a process that died or is stuck, a page not drawn."""
    processes = run("ps", "--user", str(os.getuid()), "-o", "pid,ppid,stat,etimes,times,rss,wchan:24,comm", check=False).splitlines()
    return {
        "windows": run("wmctrl", "-l", check=False),
        "processes": "\n".join(line for line in processes if re.search("PID|wizefs|WebKit|Xvfb|openbox", line)),
        "connections": run("ss", "--tcp", "--numeric", "--processes", check=False),
        "load": Path("/proc/loadavg").read_text().strip(),
        f"the end of {WINDOW_LOG}": end_of(WINDOW_LOG),
        "the end of node.log": end_of(home / "root/node.log"),
    }


def main(home):
    try:
        bus = begin_session(home)
        (home / "report.txt").write_text("the report")
        wizefs("create", "case")
        wizefs("put", home / "report.txt", "case")
        without_a_tray()
        with_a_tray(home, bus)
    except Exception as error:
        for name, text in evidence(home).items():
            error.add_note(f"--- {name}\n{text}")
        raise
    finally:
        for root in ["root", "ann"]:
            run(WIZEFS, "--root", home / root, "stop", "--quiet", check=False)
        for process in reversed(started):
            process.terminate()
            process.wait()


if __name__ == "__main__":
    PICTURES.mkdir(parents=True, exist_ok=True)
    WINDOW_LOG.write_text("")
    with tempfile.TemporaryDirectory(prefix="wizefs-desktop-", ignore_cleanup_errors=True) as folder:
        main(Path(folder))
