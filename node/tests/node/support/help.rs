//! The help center's articles, and their search on the page and in the API.

use std::collections::BTreeSet;

use http_body_util::Full;
use marquee_services::search::help::{ARTICLES, HelpArticle, related_articles};
use serde_json::Value;

use crate::fixtures::test_node::{TestNode, build_request};
use crate::web::pages::body_text;

fn result_paths(results: &Value) -> Vec<&str> {
    results["items"].as_array().unwrap().iter().map(|item| item["path"].as_str().unwrap()).collect()
}

fn between<'t>(text: &'t str, start: &str, end: &str) -> &'t str {
    text.split_once(start).unwrap().1.split_once(end).unwrap().0
}

fn link_targets(html: &str) -> Vec<&str> {
    html.split("href=\"").skip(1).map(|rest| rest.split(['"', '#']).next().unwrap()).collect()
}

#[tokio::test]
async fn page_and_api_find_the_same_right_articles() {
    let node = TestNode::start().await;
    let mut misses = Vec::new();
    for line in
        include_str!("help_questions.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#'))
    {
        let (slugs, question) = line.trim_start_matches('!').split_once(": ").unwrap();
        let encoded = question.bytes().map(|byte| format!("%{byte:02X}")).collect::<Vec<_>>().concat();
        let results = node.get(&format!("/v1/search?kind=help&limit=100&q={encoded}")).await.json();
        let paths = result_paths(&results);
        let mut first = paths.iter().take(if line.starts_with('!') { 1 } else { 3 });
        if !first.any(|path| slugs.split(' ').any(|slug| path.rsplit('/').next() == Some(slug))) {
            misses.push(format!("{line} found {paths:?}"));
            continue;
        }
        let page = node.get(&format!("/help?q={encoded}")).await;
        assert_eq!(
            link_targets(between(body_text(&page), "\"help-articles\"", "</ul>")),
            paths,
            "{question}"
        );
    }
    assert!(misses.is_empty(), "{misses:#?}");
    assert!(body_text(&node.get("/help?q=xyzzy+of").await).contains("help-vain"));
    node.close().await;
}

#[tokio::test]
async fn general_search_answers_a_question_in_pages() {
    let node = TestNode::start().await;
    let search = "/v1/search?q=meine+Tickets+ausdrucken";
    let all = node.get(search).await.json();
    let first = node.get(&format!("{search}&limit=1")).await.json();
    let cursor = first["next"].as_str().unwrap();
    let rest = node.get(&format!("{search}&cursor={cursor}")).await.json();
    assert!(result_paths(&all).contains(&"/help/wallet"), "{all}");
    assert_eq!([result_paths(&first), result_paths(&rest)].concat(), result_paths(&all));
    node.get(&format!("/v1/search?q=refund&cursor={cursor}")).await.assert_problem(400, "invalid-cursor");
    assert_eq!(node.get("/v1/search?q=christmas+tomorrow").await.json()["total"], 0);
    assert_eq!(node.get("/v1/search?q=purple+rain").await.json()["total"], 0);
    assert_eq!(node.get(&format!("{search}&kind=movie")).await.json()["total"], 0);
    node.close().await;
}

#[test]
fn only_questions_get_related_articles() {
    for question in ["forgot password", "why is my password rejected every time"] {
        assert_eq!(related_articles(question)[0].slug(), "sign-in");
    }
    for text in [
        "jazz with friends",
        "movies tonight",
        "concerts on saturday",
        "hamlet tickets",
        "events near me",
        "kids",
        "opera",
        "things to do near me",
        "Konzerte",
        "conciertos hoy",
    ] {
        let found: Vec<_> = related_articles(text).iter().map(|article| article.slug()).collect();
        assert!(found.is_empty(), "{text}: {found:?}");
    }
}

#[test]
fn document_ids_are_unique_and_stable() {
    let paths: Vec<_> = ARTICLES.iter().map(|article| article.address.trim_start_matches("/help/")).collect();
    assert_eq!(paths.iter().collect::<BTreeSet<_>>().len(), paths.len());
    assert_eq!(
        paths[..12].join(" "),
        "seats paying tickets refunds account no-ticket no-email cannot-come moved /conversations/new receipt invoice"
    );
}

#[tokio::test]
async fn every_link_has_a_text_in_every_language_and_leads_to_a_page() {
    let node = TestNode::start().await;
    let mut targets = BTreeSet::new();
    for article in HelpArticle::pages() {
        for language in ["en", "de", "es"] {
            let request = build_request("GET", article.path()).header("accept-language", language);
            let page = node.send(request.body(Full::default()).unwrap()).await;
            let prose = between(body_text(&page), "<div class=\"prose\">", "</div>");
            assert!(prose.contains("<p>") && !prose.contains("></a>"), "{prose}");
            targets.extend(link_targets(prose).into_iter().map(str::to_owned));
        }
    }
    for target in targets {
        assert!(node.get(&target).await.status.as_u16() < 400, "{target}");
    }
    node.close().await;
}
