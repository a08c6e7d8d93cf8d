//! Routes that describe themselves in the OpenAPI document.
//!
//! One declaration is both the route and its entry in the document, so that every route is documented. It also says
//! which requests the route understands; `strict.rs` refuses the others.

use super::forward::{Sender, route_at_home};
use super::gate::{Gate, bucket_segment, refuse};
use super::handler::{BoxedHandler, NodeHandler};
use super::strict::{Accepted, AcceptedBody, JsonSchema};
use super::v0_failure::{self, Failed};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Request};
use axum::middleware::from_fn;
use axum::routing::{self, MethodFilter, MethodRouter};
use futures_util::FutureExt;
use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};
use utoipa::openapi::path::{HttpMethod, Operation, OperationBuilder, ParameterBuilder, ParameterIn, Paths};
use utoipa::openapi::request_body::RequestBodyBuilder;
use utoipa::openapi::schema::{ComponentsBuilder, ObjectBuilder, Schema, SchemaFormat, SchemaType, Type};
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{Content, InfoBuilder, KnownFormat, OpenApi, RefOr, Required, ResponseBuilder};
use utoipa::{IntoParams, ToSchema};
use wizefs_api::ErrorBody;
use wizefs_api::warning::Warning;
use wizefs_node::Node;
use wizefs_storage::access::caller::Need;

/// The name of the token scheme in the document.
const TOKEN: &str = "token";
const JSON: &str = "application/json";
const BYTES: &str = "application/octet-stream";
/// The rule of [`wizefs_api::name::BucketName`].
const BUCKET_NAME: &str = "^[A-Za-z0-9_][A-Za-z0-9._-]*$";

type Schemas = Vec<(String, RefOr<Schema>)>;
/// Schemas are built only for the document, because each command that runs without a node builds all routes.
type AddSchemas = fn(&mut Schemas);
type AddPath = Box<dyn FnOnce(&mut Paths) + Send>;

fn add_schemas<T: ToSchema>(schemas: &mut Schemas) {
    T::schemas(schemas);
    schemas.push((T::name().into(), T::schema()));
}

pub(super) fn json_schema<T: ToSchema>() -> JsonSchema {
    let mut named = Schemas::new();
    T::schemas(&mut named);
    JsonSchema { root: serde_json::json!(T::schema()), named: serde_json::json!(BTreeMap::from_iter(named)) }
}

/// Which bucket a route changes. Every route declares that, unless its method is GET.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Changes {
    /// The `{bucket}` of its path. If another node is the home of that bucket, that node answers.
    Bucket,
    /// A bucket as this machine has it, such as its mount. The route refuses what may only be decided at the home.
    LocalBucket,
    /// No bucket that the client names.
    NoBucket,
}

/// Routes, and the document that describes them.
#[derive(Default)]
pub(crate) struct Routes {
    router: Router<Arc<Node>>,
    /// The routes with [`Changes::Bucket`], and their paths.
    at_home: Vec<(String, Need, MethodRouter<Arc<Node>>)>,
    paths: Vec<AddPath>,
    schemas: Vec<AddSchemas>,
}

impl Routes {
    pub(crate) fn new() -> Routes {
        Routes::default()
    }

    pub(crate) fn get<H: NodeHandler<T>, T: 'static>(self, path: &str, need: Need, handler: H, about: About) -> Routes {
        self.add(HttpMethod::Get, path, need, Changes::NoBucket, BoxedHandler::new(handler), about)
    }

    pub(crate) fn put<H: NodeHandler<T>, T: 'static>(
        self,
        path: &str,
        need: Need,
        changes: Changes,
        handler: H,
        about: About,
    ) -> Routes {
        self.add(HttpMethod::Put, path, need, changes, BoxedHandler::new(handler), about)
    }

    pub(crate) fn post<H: NodeHandler<T>, T: 'static>(
        self,
        path: &str,
        need: Need,
        changes: Changes,
        handler: H,
        about: About,
    ) -> Routes {
        self.add(HttpMethod::Post, path, need, changes, BoxedHandler::new(handler), about)
    }

    pub(crate) fn patch<H: NodeHandler<T>, T: 'static>(
        self,
        path: &str,
        need: Need,
        changes: Changes,
        handler: H,
        about: About,
    ) -> Routes {
        self.add(HttpMethod::Patch, path, need, changes, BoxedHandler::new(handler), about)
    }

    pub(crate) fn delete<H: NodeHandler<T>, T: 'static>(
        self,
        path: &str,
        need: Need,
        changes: Changes,
        handler: H,
        about: About,
    ) -> Routes {
        self.add(HttpMethod::Delete, path, need, changes, BoxedHandler::new(handler), about)
    }

    fn add(
        mut self,
        method: HttpMethod,
        path: &str,
        need: Need,
        changes: Changes,
        handler: BoxedHandler,
        mut about: About,
    ) -> Routes {
        let handler = std::mem::take(&mut about.accepted).before(handler);
        let (_, filter) = verb(&method);
        let served = routing::on(filter, Gate::new(need, path).before(handler)).layer(about.limit);
        if changes == Changes::Bucket {
            self.at_home.push((path.to_owned(), need, served));
        } else {
            self.router = self.router.route(path, served);
        }

        self.schemas.extend(&about.schemas);
        let path = path.to_owned();
        self.paths.push(Box::new(move |paths| {
            let mut operation = about.operation(&method, &path);
            operation.extensions = Some([("x-role", need.role().to_string())].into_iter().collect());
            paths.add_path_operation(path.replace("{*", "{"), vec![method], operation);
        }));
        self
    }

    pub(crate) fn merge(mut self, other: Routes) -> Routes {
        self.router = self.router.merge(other.router);
        self.at_home.extend(other.at_home);
        self.paths.extend(other.paths);
        self.schemas.extend(other.schemas);
        self
    }

    /// The routes that this sender may use. Other nodes get only those that change a bucket at its home.
    pub(crate) fn router(self, node: &Arc<Node>, sender: Sender) -> Router<Arc<Node>> {
        let mut router = match sender {
            Sender::Client => self.router,
            Sender::Peer => Router::new(),
        };
        for (path, need, served) in self.at_home {
            let segment = bucket_segment(&path).expect("invariant: a route that changes a bucket has it in its path");
            let node = Arc::clone(node);
            let gate = Gate::new(need, &path);
            // The home does not know the token, so the request is checked before it is forwarded.
            let layer = from_fn(move |request: Request, next| match gate.check(&node, &request) {
                Ok(()) => route_at_home(Arc::clone(&node), sender, segment, request, next).left_future(),
                Err(error) => refuse(request, error).right_future(),
            });
            router = router.route(&path, served.route_layer(layer));
        }
        router
    }

    /// The OpenAPI document of these routes.
    pub(crate) fn document(self) -> OpenApi {
        let mut schemas = Schemas::new();
        self.schemas.into_iter().for_each(|add| add(&mut schemas));
        let mut paths = Paths::new();
        self.paths.into_iter().for_each(|add| add(&mut paths));

        let about = "Buckets, their files and the ledger of a wizefs node. Routes outside /v1 are its predecessor's.";
        let info = InfoBuilder::new().title("wizefs").version(env!("CARGO_PKG_VERSION")).description(Some(about));
        let bearer = SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer));
        let components = ComponentsBuilder::new().schemas_from_iter(schemas).security_scheme(TOKEN, bearer);
        let mut document = OpenApi::new(info.build(), paths);
        document.components = Some(components.build());
        // A node may or may not require a token.
        document.security =
            Some(vec![SecurityRequirement::default(), SecurityRequirement::new::<_, [&str; 0], &str>(TOKEN, [])]);
        document
    }
}

/// The description of a route.
pub(crate) struct About {
    operation: OperationBuilder,
    reply: ResponseBuilder,
    status: u16,
    /// Other replies that are not failures.
    others: Vec<(u16, ResponseBuilder)>,
    schemas: Vec<AddSchemas>,
    limit: DefaultBodyLimit,
    accepted: Accepted,
}

/// Start the description of a route, with one sentence.
pub(crate) fn about(summary: &str) -> About {
    About {
        operation: OperationBuilder::new().summary(Some(summary)),
        reply: ResponseBuilder::new().description("Done"),
        status: 200,
        others: Vec::new(),
        schemas: Vec::new(),
        limit: DefaultBodyLimit::max(super::JSON_LIMIT),
        accepted: Accepted::default(),
    }
}

impl About {
    /// A successful reply is this JSON.
    pub(crate) fn reply<T: ToSchema + 'static>(mut self) -> About {
        let content = Content::new(Some(self.schema::<T>()));
        self.reply = self.reply.content(JSON, content);
        self
    }

    /// Accept a body of up to this size.
    pub(crate) fn limit(mut self, bytes: usize) -> About {
        self.limit = DefaultBodyLimit::max(bytes);
        self
    }

    /// A successful reply has this status instead of 200.
    pub(crate) fn status(mut self, status: u16) -> About {
        self.status = status;
        self
    }

    /// A successful reply is lines of this JSON, and the last one may be a failure.
    pub(crate) fn lines<T: ToSchema + 'static>(mut self) -> About {
        let content = Content::new(Some(self.schema::<T>()));
        self.reply = self.reply.content("application/x-ndjson", content);
        self
    }

    /// A successful reply is an endless stream of events with this JSON.
    pub(crate) fn events<T: ToSchema + 'static>(mut self) -> About {
        let content = Content::new(Some(self.schema::<T>()));
        self.reply = self.reply.content("text/event-stream", content);
        self
    }

    /// A successful reply is bytes or text of this media type.
    pub(crate) fn media(mut self, media: &str) -> About {
        let text = ObjectBuilder::new().schema_type(SchemaType::new(Type::String));
        self.reply = self.reply.content(media, Content::new(Some(text)));
        self
    }

    /// A successful reply is the content of a file, with the media type of its name: all of it, a part, or nothing.
    pub(crate) fn content(mut self) -> About {
        let reply = |says: &str| ResponseBuilder::new().description(says);
        // The first entry is for programs that do not understand ranges of media types.
        let bytes = |reply: ResponseBuilder| reply.content(BYTES, content()).content("*/*", content());
        self.reply = bytes(self.reply);
        let parts = bytes(reply("The requested parts")).content("multipart/byteranges", content());
        self.others = vec![
            (206, parts),
            (304, reply("The client already has this content")),
            (416, reply("None of the requested parts is in the file")),
        ];
        self
    }

    /// The body of the request is this JSON, whatever its content type.
    pub(crate) fn body<T: ToSchema + 'static>(self) -> About {
        self.json_body::<T>(Required::True)
    }

    /// The same, or the request has no body.
    pub(crate) fn optional_body<T: ToSchema + 'static>(self) -> About {
        self.json_body::<T>(Required::False)
    }

    /// JSON that the handler reads in the predecessor's way. Its type must have `deny_unknown_fields`.
    pub(crate) fn predecessor_body<T: ToSchema + 'static>(self) -> About {
        let mut about = self.body::<T>();
        about.accepted.body = AcceptedBody::Raw;
        about
    }

    fn json_body<T: ToSchema + 'static>(mut self, required: Required) -> About {
        self.accepted.body = AcceptedBody::Json(LazyLock::new(json_schema::<T>));
        let content = Content::new(Some(self.schema::<T>()));
        let body = RequestBodyBuilder::new().content(JSON, content).required(Some(required));
        self.operation = self.operation.request_body(Some(body.build()));
        self
    }

    /// The body of the request is text.
    pub(crate) fn text(mut self) -> About {
        self.accepted.body = AcceptedBody::Raw;
        let text = ObjectBuilder::new().schema_type(SchemaType::new(Type::String));
        let body = RequestBodyBuilder::new().content("text/plain", Content::new(Some(text)));
        self.operation = self.operation.request_body(Some(body.required(Some(Required::True)).build()));
        self
    }

    /// The body of the request is bytes, of any length.
    pub(crate) fn upload(mut self, media: &str) -> About {
        let content = match media {
            "multipart/form-data" => {
                let form = ObjectBuilder::new().property("filename", bytes()).required("filename");
                Content::new(Some(form))
            }
            _ => content(),
        };
        let body = RequestBodyBuilder::new().content(media, content).required(Some(Required::True));
        self.operation = self.operation.request_body(Some(body.build()));
        self.limit = DefaultBodyLimit::disable();
        self.accepted.body = AcceptedBody::Raw;
        self
    }

    /// The query may have these fields.
    pub(crate) fn query<T: IntoParams>(mut self) -> About {
        let parameters = T::into_params(|| Some(ParameterIn::Query));
        self.accepted.parameters.extend(parameters.iter().map(|parameter| parameter.name.clone()));
        self.operation = self.operation.parameters(Some(parameters));
        self
    }

    /// The route is a file of the interface, and ignores the query.
    pub(crate) fn page(mut self) -> About {
        self.accepted.is_page = true;
        self
    }

    /// The head of the request may have this field.
    pub(crate) fn field(mut self, name: &str, says: &str) -> About {
        let text = ObjectBuilder::new().schema_type(SchemaType::new(Type::String));
        let field = ParameterBuilder::new()
            .name(name)
            .parameter_in(ParameterIn::Header)
            .required(Required::False)
            .description(Some(says))
            .schema(Some(text));
        self.operation = self.operation.parameter(field);
        self
    }

    fn schema<T: ToSchema + 'static>(&mut self) -> RefOr<Schema> {
        let name = T::name();
        if name == "Value" {
            return T::schema();
        }
        self.schemas.push(add_schemas::<T>);
        RefOr::Ref(utoipa::openapi::Ref::from_schema_name(name))
    }

    fn operation(self, method: &HttpMethod, path: &str) -> Operation {
        let (verb, _) = verb(method);
        let words = path.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
        let mut id = words.fold(verb.to_owned(), |id, word| format!("{id}_{word}"));
        if path.len() > 1 && path.ends_with('/') {
            id.push('_');
        }
        let mut operation = self.operation.operation_id(Some(id)).tag(tag(path));
        for name in path.split('{').skip(1).filter_map(|rest| rest.split('}').next()) {
            operation = operation.parameter(path_parameter(name));
        }
        operation = operation.response(self.status.to_string(), self.reply);
        for (status, reply) in self.others {
            operation = operation.response(status.to_string(), reply);
        }
        operation.response("default", failure(path)).build()
    }
}

/// The name of a method in the id of an operation, and its requests.
fn verb(method: &HttpMethod) -> (&'static str, MethodFilter) {
    match method {
        HttpMethod::Put => ("put", MethodFilter::PUT),
        HttpMethod::Post => ("post", MethodFilter::POST),
        HttpMethod::Patch => ("patch", MethodFilter::PATCH),
        HttpMethod::Delete => ("delete", MethodFilter::DELETE),
        _ => ("get", MethodFilter::GET),
    }
}

/// Any bytes.
fn bytes() -> ObjectBuilder {
    let binary = SchemaFormat::KnownFormat(KnownFormat::Binary);
    ObjectBuilder::new().schema_type(SchemaType::new(Type::String)).format(Some(binary))
}

fn content() -> Content {
    Content::new(Some(bytes()))
}

fn tag(path: &str) -> &str {
    match path.split('/').nth(1) {
        Some("v1") => "v1",
        Some("buckets" | "state" | "") => "the predecessor's storage routes",
        Some("log") => "tlog-tiles",
        Some("healthz" | "readyz" | "metrics" | "openapi.json") => "operations",
        _ => "the predecessor's chain routes",
    }
}

fn path_parameter(name: &str) -> ParameterBuilder {
    let mut text = ObjectBuilder::new().schema_type(SchemaType::new(Type::String)).min_length(Some(1));
    if name == "bucket" {
        text = text.pattern(Some(BUCKET_NAME)).max_length(Some(255));
    }
    let says = name.strip_prefix('*').map(|_| "may contain slashes, plain or as %2F");
    ParameterBuilder::new()
        .name(name.trim_start_matches('*'))
        .parameter_in(ParameterIn::Path)
        .required(Required::True)
        .description(says)
        .schema(Some(text))
}

/// The form of a failure in the document.
fn failure(path: &str) -> ResponseBuilder {
    let reply = ResponseBuilder::new().description("A failure; its exit code is the command's");
    match path.split('/').nth(1) {
        Some("v1") => reply.content(JSON, Content::new(Some(RefOr::<Schema>::Ref(reference::<ErrorBody>())))),
        _ if v0_failure::is_used_at(path) => {
            reply.content(JSON, Content::new(Some(RefOr::<Schema>::Ref(reference::<Failed>()))))
        }
        _ => reply,
    }
}

fn reference<T: ToSchema>() -> utoipa::openapi::Ref {
    utoipa::openapi::Ref::from_schema_name(T::name())
}

/// The types of failures, which no route refers to.
pub(crate) fn failures() -> Routes {
    Routes {
        schemas: vec![add_schemas::<ErrorBody>, add_schemas::<Failed>, add_schemas::<Warning>],
        ..Routes::default()
    }
}
