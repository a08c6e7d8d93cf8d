"""Two USB disks that take turns at one place of the server, as in docs/BACKUP.md."""

import shutil
from pathlib import Path

from .machine import Machine

NAMES = ["disk-a", "disk-b"]


class Disks:
    def __init__(self, server: Machine) -> None:
        self.server = server
        self.place = server.folder / "usb"
        self.drawer = server.folder / "drawer"
        self.hand = server.folder / "hand"
        self.names = list(NAMES)

        self.add()
        self.swap()
        self.add()

    def add(self) -> None:
        """Add the disk that is connected, or give it its settings again."""
        options = ["--as", self.names[0], "--away", "21d", "--every", "1s", "--recovery", f"{self.server.name}.rescue"]
        self.server.wizefs("offsite", "add", self.place, *options)
        self.server.wizefs("sync", "--offsite")

    def swap(self) -> None:
        self.unplug()
        self.plug_in_other()

    def unplug(self) -> None:
        self.place.rename(self.hand)

    def plug_in_other(self) -> None:
        if self.drawer.exists():
            self.drawer.rename(self.place)
        self.hand.rename(self.drawer)
        self.names.reverse()

    def burn(self) -> None:
        """The connected disk is lost, and the other one is fetched."""
        shutil.rmtree(self.place)
        self.drawer.rename(self.place)
        self.names.reverse()

    def replace_burnt(self) -> None:
        self.server.wizefs("offsite", "remove", self.names[1], "--force")
        self.swap()
        self.add()

    def packs(self) -> list[Path]:
        return [*self.place.glob("packs/*"), *self.drawer.glob("packs/*")]
