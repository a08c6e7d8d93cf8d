"""What has happened in the office. It is kept outside wizefs, and the oracle compares wizefs with it."""

import hashlib
import os
import stat
from dataclasses import dataclass, field
from pathlib import Path

ACL = "system.posix_acl_access"


def digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


@dataclass(frozen=True)
class State:
    """The content and the permissions of a file."""

    sha256: str
    owner: tuple[int, int]
    mode: str
    acl: str

    @staticmethod
    def of(file: Path) -> "State":
        found = file.stat()
        acl = os.getxattr(file, ACL).hex() if ACL in os.listxattr(file) else ""
        return State(digest(file.read_bytes()), (found.st_uid, found.st_gid), stat.filemode(found.st_mode), acl)


@dataclass
class Save:
    path: str
    author: str
    state: State
    # A save that no snapshot has may come back with narrower permissions.
    is_in_snapshot: bool = False


@dataclass
class Package:
    file: str
    policy: str
    exported: float
    files: dict[str, State]


@dataclass
class Records:
    saves: list[Save] = field(default_factory=list)
    present: dict[str, Save] = field(default_factory=dict)
    erased: dict[str, bytes] = field(default_factory=dict)
    commits: list[str] = field(default_factory=list)
    packages: list[Package] = field(default_factory=list)
    # The number of database transactions that were committed, now and before each requested snapshot.
    bookings: int = 0
    snapshots: dict[str, int] = field(default_factory=dict)

    def note_save(self, path: str, author: str) -> Save:
        save = Save(path, author, State.of(Path("srv", path)))
        self.saves.append(save)
        self.present[path] = save
        return save

    def note_snapshot(self, snapshot: str) -> None:
        self.snapshots[snapshot] = self.bookings
        for save in self.present.values():
            save.is_in_snapshot = True

    def note_erasure(self, path: str, content: bytes) -> None:
        self.saves = [save for save in self.saves if save.path != path]
        self.erased[path] = content
