//! TLS and the token, for addresses that other machines can reach.
//!
//! The certificate is in `<root>/tls`. wizefs creates it unless you put one there. Clients know it by its fingerprint.

use rcgen::{CertificateParams, DnType, KeyPair};
use sha2::{Digest, Sha256};
use std::fs::{self, DirBuilder, OpenOptions};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;
use std::sync::Arc;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_datadir::root::Root;
use wizefs_datadir::text_file;
use zeroize::Zeroizing;

/// The minimum length of a token, because a client can guess as fast as the node answers.
const TOKEN_LEAST: usize = 16;

/// The TLS acceptor, and the SHA-256 fingerprint of its certificate.
///
/// # Errors
/// [`Kind::ConfigOpen`], [`Kind::ConfigParse`] or [`Kind::ConfigSave`] for the files in `<root>/tls`.
pub(crate) fn acceptor(root: &Root, names: &[String]) -> Result<(TlsAcceptor, String)> {
    let folder = root.path().join("tls");
    let (certificate, key) = (folder.join("cert.pem"), folder.join("key.pem"));
    // A broken link counts as a file, because somebody put it there.
    let stands = |path: &Path| path.symlink_metadata().is_ok();
    match (stands(&certificate), stands(&key)) {
        (true, true) => {}
        (true, false) => {
            let text = format!("the key of {} is missing: {}", certificate.display(), key.display());
            return Err(Error::new(Kind::ConfigOpen, text)
                .hint("add the key; if there is no certificate either, wizefs creates both"));
        }
        (false, _) => make(&folder, names)?,
    }
    load(root)
}

/// As [`acceptor`], from files that exist.
pub(super) fn load(root: &Root) -> Result<(TlsAcceptor, String)> {
    let certificate = root.path().join("tls/cert.pem");
    let key = root.path().join("tls/key.pem");
    let unreadable = |path: &Path, problem: &dyn std::fmt::Display| {
        Error::new(Kind::ConfigParse, format!("{} is not a usable PEM file: {problem}", path.display()))
    };
    let chain: std::result::Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem(&certificate)?.as_bytes()).collect();
    let chain = chain.map_err(|e| unreadable(&certificate, &e))?;
    let first = chain.first().ok_or_else(|| unreadable(&certificate, &"it has no certificate"))?;
    let fingerprint = shown(&Sha256::digest(first));
    private(&key)?;
    let secret = PrivateKeyDer::from_pem_slice(pem(&key)?.as_bytes()).map_err(|e| unreadable(&key, &e))?;
    let config = ServerConfig::builder_with_provider(wizefs_web::tls_provider())
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, secret));
    let mut config = config.map_err(|e| unreadable(&certificate, &e))?;
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok((TlsAcceptor::from(Arc::new(config)), fingerprint))
}

/// When the certificate of a root expires.
pub(super) fn expiry(root: &Root) -> Result<jiff::Timestamp> {
    let path = root.path().join("tls/cert.pem");
    let unusable =
        || Error::new(Kind::ConfigParse, format!("{} has no certificate with an expiry date", path.display()));
    let certificate = CertificateDer::from_pem_slice(pem(&path)?.as_bytes()).map_err(|_| unusable())?;
    wizefs_evidence::time_stamp::expiry(&certificate).map_err(|_| unusable())
}

/// The same for gRPC, which uses only HTTP/2.
pub(crate) fn for_grpc(acceptor: &TlsAcceptor) -> TlsAcceptor {
    let mut config = ServerConfig::clone(acceptor.config());
    config.alpn_protocols = vec![b"h2".to_vec()];
    TlsAcceptor::from(Arc::new(config))
}

/// The text of a PEM file.
fn pem(file: &Path) -> Result<Zeroizing<String>> {
    let bytes = fs::read(file).map(Zeroizing::new);
    let bytes = bytes.map_err(|e| Error::io(Kind::ConfigParse, format!("cannot read {}", file.display()), &e))?;
    let text = text_file::decode(&bytes);
    let text = text
        .map_err(|why| Error::new(Kind::ConfigParse, format!("{} is not a usable PEM file: {why}", file.display())));
    text.map(Zeroizing::new)
}

/// A certificate of our own, for these names and this machine.
fn make(folder: &Path, names: &[String]) -> Result<()> {
    let failed = |e: rcgen::Error| Error::new(Kind::Internal, format!("cannot make a certificate: {e}"));
    let mut known = vec!["localhost".to_owned(), "127.0.0.1".to_owned(), "::1".to_owned()];
    known.extend(names.iter().cloned());
    known.sort();
    known.dedup();
    let mut params = CertificateParams::new(known).map_err(failed)?;
    params.distinguished_name.push(DnType::CommonName, "wizefs");
    let made = DirBuilder::new().recursive(true).mode(0o700).create(folder);
    made.map_err(|e| Error::io(Kind::ConfigSave, format!("cannot make {}", folder.display()), &e))?;
    let file = folder.join("key.pem");
    let is_there = file.symlink_metadata().is_ok();
    let key = if is_there {
        // From the owner, or from a node that stopped before it had a certificate.
        private(&file)?;
        let unusable = |problem: String| {
            Error::new(Kind::ConfigParse, format!("{} is not a usable key: {problem}", file.display()))
        };
        KeyPair::from_pem(&pem(&file)?).map_err(|e| unusable(e.to_string()))?
    } else {
        KeyPair::generate().map_err(failed)?
    };
    let certificate = params.self_signed(&key).map_err(failed)?;
    // The key is written first, so that there is never a certificate without a key.
    if !is_there {
        write_private(&file, key.serialize_pem().as_bytes())?;
    }
    write_private(&folder.join("cert.pem"), certificate.pem().as_bytes())
}

/// The token in `file`, which is created if it is missing.
///
/// # Errors
/// [`Kind::ConfigOpen`] if other users may read it; [`Kind::ConfigParse`] if it is too short.
pub(crate) fn token(file: &Path) -> Result<String> {
    if !file.exists() {
        let bytes =
            wizefs_api::random::bytes::<32>().map_err(|e| Error::io(Kind::Internal, "cannot make a token", &e))?;
        write_private(file, format!("{}\n", api::hex(&bytes)).as_bytes())?;
    }
    private(file)?;
    let bytes =
        fs::read(file).map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", file.display()), &e))?;
    let not_text = |why| {
        let error = Error::new(Kind::ConfigParse, format!("{} does not contain a token: {why}", file.display()));
        error.hint("or remove the file, and wizefs creates a new one")
    };
    let token = text_file::decode(&bytes).map_err(not_text)?.trim().to_owned();
    if token.len() < TOKEN_LEAST || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
        let is = if token.is_empty() { "is empty" } else { "does not contain a token" };
        let text = format!(
            "{} {is}: a token has at least {TOKEN_LEAST} ASCII letters, digits or punctuation marks, and no spaces",
            file.display()
        );
        return Err(Error::new(Kind::ConfigParse, text).hint("remove the file, and wizefs creates a new one"));
    }
    Ok(token)
}

/// Check that a file with a secret is a regular file, and that other users cannot read it.
fn private(file: &Path) -> Result<()> {
    let meta = fs::metadata(file);
    let meta = meta.map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", file.display()), &e))?;
    if !meta.is_file() {
        // Reading a pipe could block forever.
        let text = format!("{} is not a regular file", file.display());
        return Err(Error::new(Kind::ConfigOpen, text).without_hint());
    }
    if meta.permissions().mode() & 0o077 != 0 {
        let text = format!("others may read {}", file.display());
        return Err(Error::new(Kind::ConfigOpen, text).hint(format!("chmod 600 {}", pasted(file))));
    }
    Ok(())
}

fn write_private(file: &Path, bytes: &[u8]) -> Result<()> {
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    let written = options.open(file).and_then(|mut file| file.write_all(bytes).and_then(|()| file.sync_all()));
    written.map_err(|e| Error::io(Kind::ConfigSave, format!("cannot write {}", file.display()), &e))
}

/// `AB:CD:…`, as browsers and openssl show it.
fn shown(hash: &[u8]) -> String {
    hash.iter().map(|byte| format!("{byte:02X}")).collect::<Vec<_>>().join(":")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_certificate_is_made_once_and_kept_private() {
        let dir = tempfile::tempdir().unwrap();
        let root = Root::new(dir.path());
        let (_, first) = acceptor(&root, &["node.example".to_owned()]).unwrap();
        let (_, again) = acceptor(&root, &[]).unwrap();
        assert_eq!((first.len(), &first), (95, &again));
        let mode = |path: &str| fs::metadata(dir.path().join(path)).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode("tls"), mode("tls/key.pem")), (0o700, 0o600));
        fs::set_permissions(dir.path().join("tls/key.pem"), fs::Permissions::from_mode(0o644)).unwrap();
        assert_eq!(acceptor(&root, &[]).err().unwrap().kind, Kind::ConfigOpen);
        fs::write(dir.path().join("tls/cert.pem"), "nonsense").unwrap();
        assert_eq!(acceptor(&root, &[]).err().unwrap().kind, Kind::ConfigParse);
    }

    #[test]
    fn what_somebody_put_there_is_not_written_over() {
        let dir = tempfile::tempdir().unwrap();
        let root = Root::new(dir.path());
        let (certificate, key) = (dir.path().join("tls/cert.pem"), dir.path().join("tls/key.pem"));
        acceptor(&root, &[]).unwrap();
        let (first, of) = (fs::read(&certificate).unwrap(), fs::read(&key).unwrap());
        fs::rename(&key, dir.path().join("elsewhere")).unwrap();
        let check = || {
            assert_eq!(acceptor(&root, &[]).err().unwrap().kind, Kind::ConfigOpen);
            assert_eq!(fs::read(&certificate).unwrap(), first);
        };
        check();
        std::os::unix::fs::symlink(dir.path().join("nowhere"), &key).unwrap();
        check();
        assert!(!dir.path().join("nowhere").exists());
        fs::rename(dir.path().join("elsewhere"), &key).unwrap();
        fs::remove_file(&certificate).unwrap();
        acceptor(&root, &[]).unwrap();
        assert_eq!(fs::read(&key).unwrap(), of, "the certificate is made for the key that is there");
    }

    #[test]
    fn a_secret_is_a_file() {
        let dir = tempfile::tempdir().unwrap();
        for other in [dir.path(), Path::new("/dev/null")] {
            let error = token(other).unwrap_err();
            assert_eq!((error.kind, error.hint), (Kind::ConfigOpen, None), "{}", error.message);
        }
    }

    #[test]
    fn a_token_is_made_once_and_must_be_one() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("token");
        let first = token(&file).unwrap();
        assert_eq!((first.len(), token(&file).unwrap()), (64, first.clone()));
        fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
        assert_eq!(token(&file).unwrap_err().kind, Kind::ConfigOpen);
        fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).unwrap();
        fs::write(&file, "short\n").unwrap();
        assert_eq!(token(&file).unwrap_err().kind, Kind::ConfigParse);
    }
}
