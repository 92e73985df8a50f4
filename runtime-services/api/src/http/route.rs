//! Paths.

use std::collections::HashMap;

use orlop_contract::types::{EntityId, Model};
use uuid::Uuid;

use crate::value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Route {
    /// The OpenAPI document.
    Description,
    Graphql,
    Account(Account),
    Collection(EntityId),
    Count(EntityId),
    Groups(EntityId),
    Upsert(EntityId),
    Import(EntityId),
    Transaction,
    Item(EntityId, Uuid),
    Unknown,
}

/// Route for the API's own users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Account {
    SignUp,
    Login,
    Refresh,
    Logout,
    Password,
    ForgotPassword,
    ResetPassword,
    SendVerification,
    Verify,
    Keys,
}

impl Route {
    /// Many clients add their token to every request, also an expired one to the refresh.
    pub(super) fn needs_caller(self) -> bool {
        match self {
            Self::Account(account) => matches!(
                account,
                Account::Password | Account::SendVerification | Account::Verify
            ),
            _ => true,
        }
    }
}

#[derive(Debug)]
pub(super) struct Routes {
    base: String,
    /// Routes without an id, by their paths.
    fixed: HashMap<String, Route>,
    /// Path of the collection and path pattern of its objects, by entity.
    paths: Vec<(String, String)>,
}

impl Routes {
    pub(super) fn new(base: &str, model: &Model) -> Self {
        let own = [
            ("openapi.json", Route::Description),
            ("graphql", Route::Graphql),
            ("transaction", Route::Transaction),
            ("auth/sign-up", Route::Account(Account::SignUp)),
            ("auth/login", Route::Account(Account::Login)),
            ("auth/refresh", Route::Account(Account::Refresh)),
            ("auth/logout", Route::Account(Account::Logout)),
            ("auth/password", Route::Account(Account::Password)),
            (
                "auth/forgot-password",
                Route::Account(Account::ForgotPassword),
            ),
            (
                "auth/reset-password",
                Route::Account(Account::ResetPassword),
            ),
            (
                "auth/send-verification",
                Route::Account(Account::SendVerification),
            ),
            ("auth/verify", Route::Account(Account::Verify)),
            ("auth/jwks.json", Route::Account(Account::Keys)),
        ];
        let mut fixed = HashMap::from(own.map(|(path, route)| (format!("{base}/{path}"), route)));
        let mut paths = Vec::new();
        for (id, entity) in model.entities() {
            let collection = format!("{base}/{}", entity.path);
            fixed.insert(collection.clone(), Route::Collection(id));
            let below = [
                ("count", Route::Count(id)),
                ("groups", Route::Groups(id)),
                ("upsert", Route::Upsert(id)),
                ("import", Route::Import(id)),
            ];
            fixed.extend(below.map(|(name, route)| (format!("{collection}/{name}"), route)));
            paths.push((collection.clone(), format!("{collection}/{{id}}")));
        }
        Self {
            base: base.to_owned(),
            fixed,
            paths,
        }
    }

    /// Returns the route, and its label for metrics and spans. The number of labels does not depend
    /// on the paths of requests.
    pub(super) fn find(&self, path: &str) -> (Route, &str) {
        if let Some((path, route)) = self.fixed.get_key_value(path) {
            return (*route, path);
        }
        if let Some((collection, id)) = path.rsplit_once('/')
            && let Some(Route::Collection(entity)) = self.fixed.get(collection)
            && let Some(id) = value::uuid(id)
        {
            return (Route::Item(*entity, id), &self.paths[entity.index()].1);
        }
        (Route::Unknown, "other")
    }

    pub(super) fn base(&self) -> &str {
        &self.base
    }

    pub(super) fn collection(&self, entity: EntityId) -> &str {
        &self.paths[entity.index()].0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;

    #[test]
    fn a_path_leads_to_a_collection_an_object_or_nothing() {
        let model = fixture::model();
        let routes = Routes::new("/api", &model);
        let products = model.by_path("products").unwrap();
        let id = "67e55044-10b1-426f-9247-bb680e5fe0c8";
        assert_eq!(routes.find("/api/products").0, Route::Collection(products));
        assert_eq!(
            routes.find(&format!("/api/products/{id}")).0,
            Route::Item(products, Uuid::try_parse(id).unwrap())
        );
        assert_eq!(routes.find("/api/openapi.json").0, Route::Description);
        for path in [
            "/",
            "/api",
            "/api/",
            "/api/products/",
            "/api/products/1",
            "/apiproducts",
            "/api/products/x/y",
            "/api/colors",
            "/products",
            "//api/products",
            "/api/products%2F1",
        ] {
            assert_eq!(routes.find(path).0, Route::Unknown, "{path}");
        }
    }
}
