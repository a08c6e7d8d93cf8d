//! Which buckets exist and where they are mounted: `wizedb.conf`, and `buckets/ORIGIN/wizefs.conf` for each.
//!
//! Both are files of the predecessor (JSON, indented with tabs). They are written under a temporary name, synced and renamed, so
//! that a crash leaves the old or the new text. A file that cannot be understood is an error with its name, and is never
//! overwritten.

use crate::config::{self, unreadable};
use crate::text_file;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_api::{BucketRole, SiteNote};

/// The format number in `wizefs.conf`.
const CONF_VERSION: u32 = 1;
/// What the releases before 0.4 print when they refuse `wizedb.conf`.
const NOTICE: &str = "this data directory needs wizefs 0.4 or later; do not move this file away";

/// `wizedb.conf`.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
struct Db {
    created: BTreeMap<BucketName, Created>,
    mounted: BTreeMap<String, MountEntry>,
}

/// The file as it is written. The releases before 0.4 know no format number, but each reads this file before it changes anything,
/// and stops at the first `mounted`. Other readers of JSON take the last one.
#[derive(Serialize)]
struct Written<'a> {
    created: &'a BTreeMap<BucketName, Created>,
    #[serde(rename = "mounted")]
    notice: &'a str,
    mounted: &'a BTreeMap<String, MountEntry>,
}

impl Db {
    fn parse(text: &[u8]) -> Result<Db, String> {
        let without_notice: serde_json::Value = text_file::json(text)?;
        serde_json::from_value(without_notice).map_err(|problem| problem.to_string())
    }

    fn of_folders(root: &Path) -> Result<Db> {
        let buckets = root.join("buckets");
        let folders = match std::fs::read_dir(&buckets) {
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(Db::default()),
            folders => folders.map_err(|e| cannot_open(&buckets, &e))?,
        };

        let mut db = Db::default();
        for folder in folders {
            let folder = folder.map_err(|e| cannot_open(&buckets, &e))?;
            let path = folder.path().join("wizefs.conf");
            if !path.exists() {
                continue;
            }

            let text = std::fs::read(&path).map_err(|e| cannot_open(&path, &e))?;
            let conf: BucketConf = text_file::json(&text).map_err(|e| unreadable(&path, &e))?;
            // A deleted bucket has another folder.
            if folder.file_name() == conf.origin.as_str() {
                let created = Created { originpath: conf.originpath, kind: conf.kind, mountpoint: String::new() };
                db.created.insert(conf.origin, created);
            }
        }
        Ok(db)
    }
}

/// A bucket in the map `created`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Created {
    originpath: PathBuf,
    #[serde(rename = "type")]
    kind: u8,
    /// The key in `mounted`, or empty.
    mountpoint: String,
}

/// A mount in the map `mounted`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct MountEntry {
    mountpointpath: PathBuf,
    origin: BucketName,
}

/// `buckets/ORIGIN/wizefs.conf`: what a bucket is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BucketConf {
    /// The program that created the bucket, for information only.
    pub creator: String,
    /// Format of this file.
    pub version: u32,
    /// The bucket's name.
    pub origin: BucketName,
    /// The absolute path of the backing. For a bucket with its own folder it is only information: the root folder may have been
    /// moved or copied, and a copy must not touch the files of the original.
    pub originpath: PathBuf,
    /// 1 loopback, 2 zip, 3 lz.
    #[serde(rename = "type")]
    pub kind: u8,
    /// The bucket's id: the transaction that created it, lower-case hex.
    pub id: String,
    /// The backing existed before, and belongs to the user.
    #[serde(default)]
    pub adopted: bool,
    /// Not every file of an adopted directory or archive is in the ledger yet.
    #[serde(default)]
    pub importing: bool,
    /// The file with the passphrase of encrypted members; never the passphrase itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passfile: Option<PathBuf>,
    /// The folder that is being copied into an encrypted bucket, until the copy is complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<PathBuf>,
    /// How browsers get the bucket as a site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<SiteNote>,
    /// What the node keeps in the bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<BucketRole>,
}

impl BucketConf {
    /// The description of a new bucket.
    pub fn new(origin: BucketName, kind: BucketKind, backing: PathBuf, adopted: bool) -> BucketConf {
        BucketConf {
            creator: concat!("wizefs ", env!("CARGO_PKG_VERSION")).to_owned(),
            version: CONF_VERSION,
            origin,
            originpath: backing,
            kind: kind.number(),
            id: String::new(),
            adopted,
            importing: adopted,
            passfile: None,
            source: None,
            site: None,
            role: None,
        }
    }

    /// The name of the kind.
    ///
    /// # Errors
    /// [`Kind::ConfigParse`] for a number that this version does not know.
    pub fn kind(&self) -> Result<BucketKind> {
        BucketKind::of_number(self.kind).ok_or_else(|| {
            let text = format!("bucket {} has the unknown type {}", self.origin, self.kind);
            Error::new(Kind::ConfigParse, text)
        })
    }
}

/// The buckets of a root folder. The caller holds its lock.
#[derive(Debug)]
pub struct Registry {
    root: PathBuf,
    /// The content of the file, now or after the next change.
    db: Db,
    /// Whether the file exists, and has the [`NOTICE`].
    has_notice: bool,
    /// The descriptions that [`Registry::confs`] has read, until they are changed.
    confs: BTreeMap<BucketName, BucketConf>,
    /// The buckets whose mountpoint this process has noted.
    own_mounts: BTreeSet<BucketName>,
}

impl Registry {
    /// Read `<root>/wizedb.conf`. Without the file, the buckets are those that have a `wizefs.conf`.
    ///
    /// # Errors
    /// [`Kind::ConfigOpen`] if it cannot be read, [`Kind::ConfigParse`] if it cannot be understood.
    pub fn open(root: &Path) -> Result<Registry> {
        let path = root.join("wizedb.conf");
        let (db, has_notice) = match std::fs::read(&path) {
            Ok(text) => {
                let damaged = |e| unreadable(&path, &e).hint("move the file away, and wizefs makes it again");
                (Db::parse(&text).map_err(damaged)?, String::from_utf8_lossy(&text).contains(NOTICE))
            }
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => (Db::of_folders(root)?, false),
            Err(e) => return Err(cannot_open(&path, &e)),
        };
        Ok(Registry { root: root.to_owned(), db, has_notice, confs: BTreeMap::new(), own_mounts: BTreeSet::new() })
    }

    /// Make the releases that know no format number refuse this data directory.
    pub fn bar_unnumbered_releases(&mut self) -> Result<()> {
        if self.has_notice { Ok(()) } else { self.write(self.db.clone()) }
    }

    /// The names of all buckets, sorted.
    pub fn names(&self) -> impl Iterator<Item = &BucketName> {
        self.db.created.keys()
    }

    /// Whether this bucket exists.
    pub fn contains(&self, name: &BucketName) -> bool {
        self.db.created.contains_key(name)
    }

    /// The folder with everything about the bucket: `buckets/ORIGIN`.
    pub fn state_dir(&self, name: &BucketName) -> PathBuf {
        self.root.join("buckets").join(name.as_str())
    }

    /// Create that folder. Only its owner can enter it, whatever modes the files in it have.
    pub fn make_state_dir(&self, name: &BucketName) -> Result<()> {
        let made = DirBuilder::new().recursive(true).mode(0o700).create(self.state_dir(name));
        made.map_err(|e| Error::io(Kind::Root, format!("cannot make the folder of {name}"), &e))
    }

    /// The backing of a bucket that has its own folder.
    pub fn own_backing(&self, name: &BucketName, kind: BucketKind) -> PathBuf {
        let suffix = if name.as_str().ends_with(".zip") { "" } else { ".zip" };
        self.state_dir(name).join(match kind {
            BucketKind::Loopback => "data".to_owned(),
            BucketKind::Zip | BucketKind::Lz => format!("{name}{suffix}"),
        })
    }

    /// The description of a bucket.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::ConfigOpen`] or [`Kind::ConfigParse`] for its `wizefs.conf`.
    pub fn bucket(&self, name: &BucketName) -> Result<BucketConf> {
        if !self.contains(name) {
            return Err(Error::new(Kind::BucketUnknown, format!("no bucket is called {name}")));
        }
        let path = self.conf_path(name);
        let text = std::fs::read(&path).map_err(|e| cannot_open(&path, &e))?;
        let mut conf: BucketConf = text_file::json(&text).map_err(|e| unreadable(&path, &e))?;
        if conf.version > CONF_VERSION {
            let problem = format!("version {} is newer than this program", conf.version);
            return Err(unreadable(&path, &problem));
        }
        if !conf.adopted {
            conf.originpath = self.own_backing(name, conf.kind()?);
        }
        Ok(conf)
    }

    /// The descriptions of all buckets, from memory. A bucket whose `wizefs.conf` is damaged is left out until that is repaired.
    pub fn confs(&mut self) -> &BTreeMap<BucketName, BucketConf> {
        if self.confs.len() < self.db.created.len() {
            let unread = self.names().filter(|name| !self.confs.contains_key(name));
            let read: Vec<_> = unread.filter_map(|name| Some((name.clone(), self.bucket(name).ok()?))).collect();
            self.confs.extend(read);
        }
        &self.confs
    }

    /// Whether the bucket has its folder, but no `wizefs.conf` in it.
    pub fn lacks_conf(&self, name: &BucketName) -> bool {
        let conf = std::fs::symlink_metadata(self.conf_path(name));
        self.state_dir(name).is_dir() && conf.is_err_and(|e| e.kind() == std::io::ErrorKind::NotFound)
    }

    /// The backing of the bucket, even if its `wizefs.conf` is damaged.
    pub fn backing(&self, name: &BucketName) -> Option<PathBuf> {
        let conf = self.bucket(name).ok().or_else(|| self.known(name, String::new()));
        Some(conf?.originpath)
    }

    /// What `wizedb.conf` knows about the bucket with this id. It does not know the passphrase file, or whether an import is
    /// finished. The contents of the bucket's folder show whether the backing is adopted.
    pub fn known(&self, name: &BucketName, id: String) -> Option<BucketConf> {
        let created = self.db.created.get(name)?;
        let kind = BucketKind::of_number(created.kind)?;
        let own = self.own_backing(name, kind);
        let adopted = !own.exists() && !created.originpath.starts_with(self.state_dir(name));
        let backing = if adopted { created.originpath.clone() } else { own };
        let conf = BucketConf::new(name.clone(), kind, backing, adopted);
        Some(BucketConf { id, importing: false, ..conf })
    }

    /// Add a bucket, or replace its description.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`]; [`Kind::ConfigChange`] for a path that JSON cannot contain. Then nothing has changed.
    pub fn put_bucket(&mut self, conf: &BucketConf) -> Result<()> {
        text_of(&conf.originpath)?;
        self.confs.remove(&conf.origin);
        write_conf(&self.state_dir(&conf.origin), conf)?;
        self.list_bucket(conf)
    }

    /// Add a bucket whose folder is elsewhere, and move that to its name. After a kill, the folder is listed or has not moved.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`]; [`Kind::Root`].
    pub fn put_back(&mut self, conf: &BucketConf, folder: &Path) -> Result<()> {
        write_conf(folder, conf)?;
        self.list_bucket(conf)?;
        let Err(e) = move_folder(folder, &self.state_dir(&conf.origin)) else { return Ok(()) };
        if folder.exists() {
            self.remove_bucket(&conf.origin)?;
        }
        Err(Error::io(Kind::Root, format!("cannot move {}", folder.display()), &e))
    }

    fn list_bucket(&mut self, conf: &BucketConf) -> Result<()> {
        let backing = text_of(&conf.originpath)?;
        let mut db = self.db.clone();
        let mountpoint = db.created.get(&conf.origin).map_or(String::new(), |c| c.mountpoint.clone());
        let created = Created { originpath: backing.into(), kind: conf.kind, mountpoint };
        db.created.insert(conf.origin.clone(), created);
        self.save(db)
    }

    /// Remove a bucket from the list. The caller removes its folder.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`]; then nothing has changed.
    pub fn remove_bucket(&mut self, name: &BucketName) -> Result<()> {
        self.confs.remove(name);
        let mut db = self.db.clone();
        db.created.remove(name);
        db.mounted.remove(&mount_key(name));
        self.save(db)
    }

    /// Where the bucket was last mounted and not unmounted since, by this node or by one that was killed.
    pub fn mountpoint(&self, name: &BucketName) -> Option<&Path> {
        let entry = self.db.mounted.get(&mount_key(name))?;
        Some(&entry.mountpointpath)
    }

    /// Note where the bucket is mounted.
    ///
    /// # Errors
    /// [`Kind::ConfigSave`]; [`Kind::ConfigChange`] for a path that JSON cannot contain. Then nothing has changed.
    pub fn set_mountpoint(&mut self, name: &BucketName, mountpoint: &Path) -> Result<()> {
        let mut db = self.db.clone();
        let key = mount_key(name);
        let entry = MountEntry { mountpointpath: text_of(mountpoint)?.into(), origin: name.clone() };
        db.mounted.insert(key.clone(), entry);
        if let Some(created) = db.created.get_mut(name) {
            created.mountpoint = key;
        }
        self.save(db)?;
        self.own_mounts.insert(name.clone());
        Ok(())
    }

    /// The mountpoint that an earlier process has noted, and never cleared.
    pub fn abandoned_mountpoint(&self, name: &BucketName) -> Option<&Path> {
        if self.own_mounts.contains(name) { None } else { self.mountpoint(name) }
    }

    /// Note that the bucket is no longer mounted, even if the disk refuses the change. The file then follows with the next
    /// change, and readers ask the kernel anyway.
    pub fn clear_mountpoint(&mut self, name: &BucketName) {
        self.own_mounts.remove(name);
        let mut db = self.db.clone();
        db.mounted.remove(&mount_key(name));
        if let Some(created) = db.created.get_mut(name) {
            created.mountpoint = String::new();
        }
        if let Err(error) = self.save(db.clone()) {
            tracing::warn!(bucket = %name, %error, "the note of its mountpoint stays for now");
            self.db = db;
        }
    }

    fn conf_path(&self, name: &BucketName) -> PathBuf {
        self.state_dir(name).join("wizefs.conf")
    }

    fn save(&mut self, db: Db) -> Result<()> {
        if db == self.db { Ok(()) } else { self.write(db) }
    }

    fn write(&mut self, db: Db) -> Result<()> {
        let written = Written { created: &db.created, notice: NOTICE, mounted: &db.mounted };
        write_json(&self.root.join("wizedb.conf"), &written)?;
        self.db = db;
        self.has_notice = true;
        Ok(())
    }
}

/// The key of the predecessor in `mounted`, but without its replacement of `.` by `_`, which gave two buckets the same key.
fn mount_key(name: &BucketName) -> String {
    format!("_mount{name}")
}

fn cannot_open(path: &Path, error: &std::io::Error) -> Error {
    Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), error)
}

/// The path as text for these files.
///
/// # Errors
/// [`Kind::ConfigChange`] if it is not UTF-8.
pub fn text_of(path: &Path) -> Result<&str> {
    path.to_str().ok_or_else(|| {
        let text = format!("{} is not UTF-8, which wizedb.conf cannot contain", path.display());
        Error::new(Kind::ConfigChange, text).hint("choose a folder whose path is UTF-8")
    })
}

/// Replace the description in the folder of a bucket.
pub fn write_conf(folder: &Path, conf: &BucketConf) -> Result<()> {
    write_json(&folder.join("wizefs.conf"), conf)
}

/// Give the folder of a bucket another name, durably.
pub fn move_folder(from: &Path, to: &Path) -> std::io::Result<()> {
    std::fs::rename(from, to)?;
    std::fs::File::open(to.parent().unwrap_or(to))?.sync_all()
}

/// Replace `path` by `value` as JSON.
fn write_json(path: &Path, value: &impl Serialize) -> Result<()> {
    let mut text = Vec::new();
    let tabs = serde_json::ser::PrettyFormatter::with_indent(b"\t");
    let encoded = value.serialize(&mut serde_json::Serializer::with_formatter(&mut text, tabs));
    encoded.map_err(|e| Error::new(Kind::ConfigSave, format!("cannot save {}: {e}", path.display())))?;
    text.push(b'\n');
    config::save(path, &text, 0o644)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(text: &str) -> BucketName {
        BucketName::new(text).unwrap()
    }

    fn create(registry: &mut Registry, text: &str) {
        let dir = registry.state_dir(&name(text));
        std::fs::create_dir_all(&dir).unwrap();
        let conf = BucketConf::new(name(text), BucketKind::Loopback, dir.join("data"), false);
        registry.put_bucket(&conf).unwrap();
    }

    #[test]
    fn what_is_written_is_read_again() {
        let root = tempfile::tempdir().unwrap();
        let mut registry = Registry::open(root.path()).unwrap();
        create(&mut registry, "docs");
        create(&mut registry, "a.zip");
        registry.set_mountpoint(&name("docs"), Path::new("/mnt/docs")).unwrap();

        let again = Registry::open(root.path()).unwrap();
        assert_eq!(again.names().map(BucketName::as_str).collect::<Vec<_>>(), ["a.zip", "docs"]);
        assert_eq!(again.mountpoint(&name("docs")), Some(Path::new("/mnt/docs")));
        assert_eq!(again.mountpoint(&name("a.zip")), None);
        assert_eq!(again.bucket(&name("docs")).unwrap().kind().unwrap(), BucketKind::Loopback);
        assert_eq!(again.bucket(&name("none")).unwrap_err().kind, Kind::BucketUnknown);
    }

    #[test]
    fn a_copied_root_has_its_own_files() {
        fn check(text: &str, kind: BucketKind, own: &str) {
            let [root, copy] = [(), ()].map(|()| tempfile::tempdir().unwrap());
            let mut registry = Registry::open(root.path()).unwrap();
            let (name, theirs) = (name(text), PathBuf::from("/srv/theirs"));
            let backing = registry.own_backing(&name, kind);
            std::fs::create_dir_all(&backing).unwrap();
            registry.put_bucket(&BucketConf::new(name.clone(), kind, backing, false)).unwrap();
            let adopted = BucketName::new("adopted").unwrap();
            std::fs::create_dir_all(registry.state_dir(&adopted)).unwrap();
            registry.put_bucket(&BucketConf::new(adopted.clone(), kind, theirs.clone(), true)).unwrap();

            let folders = [root.path().join("."), copy.path().into()];
            let copied = std::process::Command::new("cp").arg("-a").args(folders).status();
            assert!(copied.unwrap().success());
            let copy = (copy.path(), Registry::open(copy.path()).unwrap());
            let is_own = |conf: BucketConf| !conf.adopted && conf.originpath == copy.0.join("buckets").join(own);
            let is_adopted = |conf: BucketConf| conf.adopted && conf.originpath == theirs;
            for found in [copy.1.bucket(&name).unwrap(), copy.1.known(&name, String::new()).unwrap()] {
                assert!(is_own(found.clone()), "{found:?}");
            }
            for found in [copy.1.bucket(&adopted).unwrap(), copy.1.known(&adopted, String::new()).unwrap()] {
                assert!(is_adopted(found.clone()), "{found:?}");
            }
            assert_eq!(copy.1.backing(&name), Some(copy.0.join("buckets").join(own)));
        }
        check("docs", BucketKind::Loopback, "docs/data");
        check("docs", BucketKind::Lz, "docs/docs.zip");
        check("docs.zip", BucketKind::Lz, "docs.zip/docs.zip");
    }

    #[test]
    fn only_the_mountpoint_of_an_earlier_process_is_abandoned() {
        let root = tempfile::tempdir().unwrap();
        let mut registry = Registry::open(root.path()).unwrap();
        create(&mut registry, "docs");
        registry.set_mountpoint(&name("docs"), Path::new("/m")).unwrap();
        assert_eq!(registry.abandoned_mountpoint(&name("docs")), None);

        let next = Registry::open(root.path()).unwrap();
        assert_eq!(next.abandoned_mountpoint(&name("docs")), Some(Path::new("/m")));
    }

    #[test]
    fn the_files_are_the_predecessors() {
        let root = tempfile::tempdir().unwrap();
        let mut registry = Registry::open(root.path()).unwrap();
        create(&mut registry, "docs");
        registry.set_mountpoint(&name("docs"), Path::new("/m")).unwrap();
        let text = std::fs::read_to_string(root.path().join("wizedb.conf")).unwrap();
        assert!(text.starts_with("{\n\t\"created\": {\n\t\t\"docs\": {\n"), "{text}");
        let json: serde_json::Value = serde_json::from_str(&text).unwrap();
        assert_eq!(json["created"]["docs"]["type"], 1);
        assert_eq!(json["created"]["docs"]["mountpoint"], "_mountdocs");
        assert_eq!(json["mounted"]["_mountdocs"]["mountpointpath"], "/m");
        assert_eq!(json["mounted"]["_mountdocs"]["origin"], "docs");
        registry.clear_mountpoint(&name("docs"));
        registry.remove_bucket(&name("docs")).unwrap();
        assert_eq!(Registry::open(root.path()).unwrap().names().count(), 0);
    }

    #[test]
    fn the_releases_without_a_format_number_refuse_the_file_and_say_why() {
        let root = tempfile::tempdir().unwrap();
        let file = root.path().join("wizedb.conf");
        // All of them read the file in this way.
        let read_as_before = || serde_json::from_slice::<Db>(&std::fs::read(&file).unwrap());
        std::fs::write(&file, r#"{"created": {}, "mounted": {}}"#).unwrap();
        read_as_before().unwrap();

        let mut registry = Registry::open(root.path()).unwrap();
        registry.bar_unnumbered_releases().unwrap();
        assert!(read_as_before().unwrap_err().to_string().contains(NOTICE));
        create(&mut registry, "docs");
        assert!(read_as_before().unwrap_err().to_string().contains(NOTICE));
    }

    #[test]
    fn what_cannot_be_understood_is_left_alone() {
        fn check(text: &str) {
            let root = tempfile::tempdir().unwrap();
            let path = root.path().join("wizedb.conf");
            std::fs::write(&path, text).unwrap();
            let error = Registry::open(root.path()).unwrap_err();
            assert_eq!(error.kind, Kind::ConfigParse, "{text:?}");
            assert!(error.message.contains("wizedb.conf"), "{error}");
            assert_eq!(std::fs::read_to_string(&path).unwrap(), text);
        }
        check("");
        check("{\"created\":{}");
        check("{\"created\":{\"../x\":{\"originpath\":\"/\",\"type\":1,\"mountpoint\":\"\"}},\"mounted\":{}}");
        check("[]");
    }

    #[test]
    fn a_failed_save_changes_nothing() {
        let root = tempfile::tempdir().unwrap();
        let mut registry = Registry::open(root.path()).unwrap();
        create(&mut registry, "docs");
        std::fs::create_dir(root.path().join("wizedb.conf.tmp")).unwrap();
        let error = registry.set_mountpoint(&name("docs"), Path::new("/m")).unwrap_err();
        assert_eq!(error.kind, Kind::ConfigSave);
        assert_eq!(registry.mountpoint(&name("docs")), None);
    }

    #[test]
    fn what_is_mounted_no_longer_is_not_whatever_the_disk_takes() {
        let root = tempfile::tempdir().unwrap();
        let mut registry = Registry::open(root.path()).unwrap();
        create(&mut registry, "docs");
        registry.set_mountpoint(&name("docs"), Path::new("/m")).unwrap();
        let temporary = root.path().join("wizedb.conf.tmp");
        std::fs::create_dir(&temporary).unwrap();
        registry.clear_mountpoint(&name("docs"));
        assert_eq!(registry.mountpoint(&name("docs")), None);
        assert!(Registry::open(root.path()).unwrap().mountpoint(&name("docs")).is_some());
        std::fs::remove_dir(&temporary).unwrap();
        create(&mut registry, "more");
        assert_eq!(Registry::open(root.path()).unwrap().mountpoint(&name("docs")), None);
    }
}
