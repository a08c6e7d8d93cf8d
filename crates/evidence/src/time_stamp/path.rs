//! Finds the path from the signer of a stamp to a trusted root, and validates it (RFC 5280, section 6).
//!
//! webpki has the rules for web servers: it refuses critical policies, and constraints on distinguished names.

use super::certificate::{Certificate, NAME_CONSTRAINTS};
use super::roots::{Root, Roots};
use super::{Fault, NO_ROOT, Result, names, signature};

/// A stamp with many certificates of one name must not make the search long.
const MAX_SIGNATURES: usize = 64;

struct Search<'c, 'r> {
    /// The roots, and then the certificates in the stamp.
    issuers: &'c [(Certificate<'c>, Option<&'r Root>)],
    second: i64,
    signatures_left: usize,
    /// Why the last path was refused.
    fault: Fault,
}

/// The root to which `carried` lead from a signer, in this second.
pub(super) fn root_of<'r>(
    signer: &Certificate<'_>,
    carried: &[&[u8]],
    roots: &'r Roots,
    second: i64,
) -> Result<&'r Root> {
    let trusted = roots.0.iter().map(|root| (&root.der[..], Some(root)));
    let all = trusted.chain(carried.iter().map(|der| (*der, None)));
    // A stamp may carry a certificate that is unreadable and not needed.
    let issuers: Vec<_> = all.filter_map(|(der, root)| Some((Certificate::parse(der).ok()?, root))).collect();

    let mut search = Search { issuers: &issuers, second, signatures_left: MAX_SIGNATURES, fault: NO_ROOT };
    search.extend(&[signer], roots.0.iter().find(|root| root.der == signer.der)).ok_or(search.fault)
}

impl<'c, 'r> Search<'c, 'r> {
    /// Complete a path. It has a `root` if its last certificate is trusted.
    fn extend(&mut self, path: &[&'c Certificate<'c>], root: Option<&'r Root>) -> Option<&'r Root> {
        if let Some(root) = root {
            self.fault = match validate(path, root, self.second) {
                Ok(()) => return Some(root),
                Err(Fault::Wrong(_)) => Fault::Unchecked("has a malformed certificate"),
                Err(fault) => fault,
            };
            return None;
        }

        let last = path.last()?;
        for (issuer, root) in self.issuers {
            if issuer.subject != last.issuer || path.iter().any(|used| used.der == issuer.der) {
                continue;
            }
            self.signatures_left = self.signatures_left.checked_sub(1)?;
            match signature::verify(issuer.key, &last.signed) {
                Ok(()) => {
                    if let Some(found) = self.extend(&[path, &[issuer]].concat(), *root) {
                        return Some(found);
                    }
                }
                // Another issuer has the same name.
                Err(Fault::Wrong(_)) => {}
                Err(unknown) => self.fault = unknown,
            }
        }
        None
    }
}

/// Check a path whose signatures hold. It begins with the signer, and ends with the root.
fn validate(path: &[&Certificate<'_>], root: &Root, second: i64) -> Result<()> {
    for certificate in path {
        if !certificate.validity.contains(&second) {
            return Err(Fault::Unchecked("has a certificate that was not valid at its time"));
        }
        if certificate.has_unknown_critical_extension() {
            return Err(Fault::Unchecked("has a certificate with a critical extension that wizefs does not know"));
        }
    }

    let mut below: Vec<&Certificate<'_>> = vec![path[0]];
    for issuer in &path[1..] {
        // Public roots rely on this limit when they certify the issuers of other companies.
        let is_excluded = root.is_built_in && issuer.excludes_stamps()?;
        if is_excluded || !issuer.may_issue(below.len() - 1, issuer.der == root.der)? {
            return Err(Fault::Unchecked("has a certificate from an issuer that may not issue it"));
        }

        let constraints = issuer.list(NAME_CONSTRAINTS)?;
        for (place, certificate) in below.iter().enumerate() {
            if !constraints.is_empty() && !names::are_allowed(certificate.names()?, place == 0, &constraints)? {
                return Err(Fault::Unchecked("has a certificate that breaks the name constraints of its issuer"));
            }
        }

        // An issuer that only renews its own key does not count.
        if issuer.issuer != issuer.subject {
            below.push(issuer);
        }
    }
    Ok(())
}
