//! What a client may do. Each route, rpc and WebDAV method declares its [`Need`], and [`Access::require`] decides.

use crate::api::{Actor, BucketIds, Permissions, User, UserRole};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use axum::body::{Body, HttpBody};
use axum::extract::{FromRequestParts, Request};
use axum::http::Extensions;
use axum::http::request::Parts;
use axum::response::Response;
use futures_util::{StreamExt, stream};
use http_body_util::{BodyStream, StreamBody};
use std::convert::Infallible;
use std::future::ready;
use std::sync::Arc;

/// What a request requires of a named token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need {
    /// Any role. The handler leaves out the buckets that the client may not use.
    Any,
    /// The health of the whole node.
    Monitor,
    /// Reading the bucket of the request, or all buckets if it names none.
    Read,
    /// Reading some bucket. The handler checks or filters the buckets.
    ReadSome,
    /// Changing files in the bucket of the request, or in all buckets if it names none.
    Write,
    /// The role `owner`, or no role.
    Owner,
    /// A path of the machine. Only the role `owner` can name one.
    Path,
}

impl Need {
    /// The lowest role that has it.
    pub(super) fn role(self) -> UserRole {
        match self {
            Need::Any | Need::Monitor => UserRole::Monitor,
            Need::Read | Need::ReadSome => UserRole::Read,
            Need::Write => UserRole::Write,
            Need::Owner | Need::Path => UserRole::Owner,
        }
    }
}

/// The limits of a request. Only a named token has any. They go with it when it is forwarded.
#[derive(Clone, Default)]
pub(crate) struct Access(Option<(Arc<Node>, Arc<User>)>);

impl Access {
    pub(crate) fn new(node: &Arc<Node>, user: User) -> Access {
        Access(Some((Arc::clone(node), Arc::new(user))))
    }

    pub(crate) fn of_user(node: &Arc<Node>, user: Option<User>) -> Access {
        user.map(|user| Access::new(node, user)).unwrap_or_default()
    }

    /// The limits that another node has sent with a request.
    pub(crate) fn forwarded(node: &Arc<Node>, client: &Actor) -> Access {
        let Some(permissions) = client.limits.clone() else { return Access::default() };
        let name = client.user.clone().unwrap_or_default();
        Access::new(
            node,
            User {
                name,
                added: String::new(),
                removed: false,
                expired: false,
                permissions,
                bucket_ids: BucketIds::new(),
            },
        )
    }

    pub(crate) fn of(extensions: &Extensions) -> Access {
        extensions.get().cloned().unwrap_or_default()
    }

    pub(crate) fn user(&self) -> Option<&User> {
        Some(&self.0.as_ref()?.1)
    }

    pub(crate) fn role(&self) -> Option<UserRole> {
        self.user()?.permissions.role
    }

    /// Whether some buckets are hidden from the client.
    pub(crate) fn is_filtered(&self) -> bool {
        matches!(self.role(), Some(UserRole::Read | UserRole::Write))
    }

    pub(crate) fn allows(&self, need: Need, bucket: Option<&BucketName>) -> bool {
        let Some((node, user)) = &self.0 else { return true };
        let own = &user.permissions.buckets;
        let is_in_scope = || match bucket {
            Some(name) if own.is_empty() => !node.is_mail(name),
            Some(name) => own.contains(name) && user.bucket_ids.get(name).is_none_or(|id| is_named(node, id, name)),
            None => own.is_empty(),
        };

        match (user.permissions.role, need) {
            (Some(UserRole::Owner), _) | (_, Need::Any) => true,
            (None, need) => need != Need::Path,
            (Some(UserRole::Monitor), need) => need == Need::Monitor,
            (_, Need::ReadSome) => true,
            (_, Need::Monitor | Need::Read) | (Some(UserRole::Write), Need::Write) => is_in_scope(),
            _ => false,
        }
    }

    pub(crate) fn can_read(&self, bucket: &BucketName) -> bool {
        self.allows(Need::Read, Some(bucket))
    }

    /// Whether the client may see the transaction at this index, which may be of an earlier bucket of that name.
    pub(crate) fn can_read_at(&self, bucket: &BucketName, index: Option<u64>) -> bool {
        let is_of_present = match (&self.0, index) {
            (Some((node, user)), Some(index)) if !user.permissions.buckets.is_empty() => {
                let ever = node.ledger().buckets_ever_named(bucket.as_str());
                ever.is_ok_and(|ever| ever.last().is_some_and(|present| present.opened <= index))
            }
            _ => true,
        };
        is_of_present && self.can_read(bucket)
    }

    /// The refusal does not say whether the bucket exists.
    pub(crate) fn require(&self, need: Need, bucket: Option<&BucketName>) -> Result<()> {
        let Some(user) = self.user().filter(|_| !self.allows(need, bucket)) else { return Ok(()) };

        let scope = match (need, bucket) {
            (Need::Path, _) => ", because it names a path of the machine",
            (Need::Read | Need::Write, Some(_)) => " for this bucket",
            (Need::Monitor | Need::Read | Need::Write, None) => " for all buckets",
            _ => "",
        };
        let message =
            format!("the token of {} may not do this: the request needs the role {}{scope}", user.name, need.role());
        Err(Error::new(Kind::Unauthorised, message).hint("the owner of the node can change that with wizefs user set"))
    }

    /// Refuse a request with one of these paths, unless the client may name paths of the machine.
    pub(crate) fn require_for_paths(&self, paths: &[&Option<std::path::PathBuf>]) -> Result<()> {
        if paths.iter().any(|path| path.is_some()) { self.require(Need::Path, None) } else { Ok(()) }
    }

    /// Cut off a download or a stream of events when the token is removed, expires or changes.
    pub(crate) fn watch(self, reply: Response) -> Response {
        let is_in_memory = reply.body().size_hint().exact().is_some();
        if is_in_memory { reply } else { reply.map(|body| self.watched(body)) }
    }

    /// The same for the body of a request, so that its file is not stored.
    pub(crate) fn watch_upload(&self, request: Request) -> Request {
        if request.body().is_end_stream() { request } else { request.map(|body| self.watched(body)) }
    }

    fn watched(&self, body: Body) -> Body {
        let Some((node, user)) = self.0.clone() else { return body };

        let users = Arc::clone(node.users());
        let is_valid = move || {
            // Another last day ends nothing until it has passed.
            let limits = |user: &User| Permissions { until: None, ..user.permissions.clone() };
            users.named(&user.name).is_some_and(|now| !now.removed && !now.expired && limits(&now) == limits(&user))
        };

        // `None` stands for the end, which is checked too.
        let frames = BodyStream::new(body).map(Some).chain(stream::iter([None]));
        let refusal = || Some(Err(axum::Error::new("the permissions of the token have changed")));
        Body::new(StreamBody::new(frames.filter_map(move |frame| ready(if is_valid() { frame } else { refusal() }))))
    }
}

/// Whether the bucket with this id exists under this name. An error denies access.
fn is_named(node: &Node, id: &str, name: &BucketName) -> bool {
    matches!(node.ledger().bucket_named(name.as_str()), Ok(Some(bucket)) if bucket.id.to_string() == id)
}

impl<S: Sync> FromRequestParts<S> for Access {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Access, Infallible> {
        Ok(Access::of(&parts.extensions))
    }
}
