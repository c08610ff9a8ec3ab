//! The frame of the organizer pages under `/organizer`: access, navigation, forms, downloads, the dashboard and help.
//! The pages of a feature are in that feature's folder.
//!
//! Organizers see their own data, and operators see everything. Each step is a form that works without
//! JavaScript; scripts only keep figures up to date. A [form](forms::form) is declared in Rust and rendered by one
//! template. Errors appear at their fields and input is preserved ([`forms::form_state`]). Cancellations and refunds
//! have a confirmation page that shows the people and amounts affected.
//!
//! | module | contents |
//! |---|---|
//! | [`overview`] | `/organizer`, the setup checklist and the search |
//! | [`help`] | the sellers' manual, and the guide of each page |
//! | [`forms`] | form rendering, parsing and validation |
//! | [`spreadsheet`] | tables that download as CSV or `.xlsx` |
//! | [`access`], [`sidebar`], [`navigation`] | authorization, the sidebar of all staff pages, and the organization switcher |
//!
//! **Architecture invariant**: like all pages, these contain no business logic. They call the same use cases as
//! the API.

pub(crate) mod access;
pub(crate) mod forms;
mod help;
pub(crate) mod localizer;
pub(crate) mod navigation;
pub(crate) mod overview;
pub(crate) mod sidebar;
pub(crate) mod spreadsheet;
pub(crate) mod view_models;

use marquee_http::routing::Routes;
use marquee_http::{App, routes};

pub(crate) use self::overview::lookup_hits::LookupHits;
use self::overview::{dashboard, search, setup};
use crate::accounting::{
    account_mapping, accounting_balances, daily_summary, documents, donations, journal_export,
    settlement_report, statements, ticket_revenue,
};
use crate::box_office::{distributor_report, reports, settings as box_office};
use crate::catalog::capacity;
use crate::catalog::events::{bulk_edit, event, event_form, event_list, images, publishing, standing_event};
use crate::catalog::performances::{calendar, live_sales, performance_form, recurrence, rescheduling};
use crate::catalog::venues::{halls, venue_pages};
use crate::checkout::{comps, guest_list};
use crate::customers::{customer, email_change, list as customers, merge, withdrawals};
use crate::door::earlier_scans;
use crate::exchanges::staff_exchange;
use crate::gift_cards::{card, list, lookup, products};
use crate::imports::{orders, schedule};
use crate::messaging::{announcement_page, scheduled_emails};
use crate::orders::staff::{answers, change_buyer, order, order_emails, order_list};
use crate::organizations::{
    api_keys, audit_log, host_name, invitation, invoicing, logo, payouts, profile, storefront, team,
};
use crate::packages::staff;
use crate::packages::staff::seat_move;
use crate::payments::{balances, settlement};
use crate::pricing::{price_lists, promo_codes, sales_rules, shared_terms};
use crate::privacy::customer_erasure;
use crate::refunds::{performance_cancellation, staff_refund};
use crate::reports::{analytics, csv_exports};
use crate::tickets::staff_attendees;
use crate::transfers::staff_transfer;
use crate::waiting_room::settings;
use crate::waitlist::parties;
use crate::webhooks;

/// Builds the routes of the organizer pages.
pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .route(&routes::ORGANIZER, dashboard::show_dashboard)
        .route(&routes::ORGANIZER_SWITCH, navigation::switch_organization)
        .route(&routes::ORGANIZER_SEARCH, search::show_results)
        .route(&routes::ORGANIZER_SEARCH_POST, lookup::submit_search)
        .route(&routes::ORGANIZER_EVENTS, event_list::list_events)
        .route(&routes::ORGANIZER_BOX_OFFICES, box_office::list_box_offices)
        .route(&routes::ORGANIZER_VENUES, venue_pages::list_venues)
        .route(&routes::ORGANIZER_SETUP, setup::show_checklist)
        .route(&routes::ORGANIZER_HELP, help::show_contents)
        .route(&routes::ORGANIZER_HELP_PAGE, help::show_page)
        .route(&routes::ORGANIZER_VENUE_NEW, venue_pages::show_new_venue)
        .route(&routes::ORGANIZER_VENUE_NEW_POST, venue_pages::create_venue)
        .route(&routes::ORGANIZER_VENUE, venue_pages::show_venue)
        .route(&routes::ORGANIZER_VENUE_POST, venue_pages::update_venue)
        .route(&routes::ORGANIZER_VENUE_DELETION, venue_pages::delete_venue)
        .route(&routes::ORGANIZER_OFFICE, box_office::show_box_office)
        .route(&routes::ORGANIZER_BALANCES, balances::show_balances)
        .route(&routes::ORGANIZER_BALANCES_CSV, balances::export_balances)
        .route(&routes::ORGANIZER_BALANCES_XLSX, balances::export_balances)
        .route(&routes::ORGANIZER_CARD_PRODUCTS, products::show_products)
        .route(&routes::ORGANIZER_CARD_PRODUCTS_POST, products::submit_product)
        .route(&routes::ORGANIZER_CARD_PRODUCT_DELETION, products::submit_deletion)
        .route(&routes::ORGANIZER_COMPS, comps::show_comp_form)
        .route(&routes::ORGANIZER_COMPS_POST, comps::submit_comps)
        .route(&routes::ORGANIZER_GUESTS, guest_list::show_guest_list)
        .route(&routes::ORGANIZER_GUESTS_POST, guest_list::submit_guests)
        .route(&routes::ORGANIZER_GUEST_REMOVAL, guest_list::remove_guest)
        .route(&routes::ORGANIZER_DISTRIBUTOR, distributor_report::show_report)
        .route(&routes::ORGANIZER_DISTRIBUTOR_CSV, distributor_report::export_report)
        .route(&routes::ORGANIZER_DISTRIBUTOR_XLSX, distributor_report::export_report)
        .route(&routes::ORGANIZER_REPORTS, reports::show_reports)
        .route(&routes::ORGANIZER_REPORTS_CSV, reports::export_report)
        .route(&routes::ORGANIZER_REPORTS_XLSX, reports::export_report)
        .route(&routes::ORGANIZER_ACCOUNTING, settlement_report::show_accounting)
        .route(&routes::ORGANIZER_JOURNAL_CSV, journal_export::export_journal)
        .route(&routes::ORGANIZER_JOURNAL_XLSX, journal_export::export_journal)
        .route(&routes::ORGANIZER_SETTLEMENT_CSV, settlement_report::export_settlement)
        .route(&routes::ORGANIZER_SETTLEMENT_XLSX, settlement_report::export_settlement)
        .route(&routes::ORGANIZER_PERIODS_POST, settlement_report::close_period)
        .route(&routes::ORGANIZER_ACCOUNTING_BALANCES, accounting_balances::show_balances)
        .route(&routes::ORGANIZER_DONATIONS_CSV, donations::export_donations)
        .route(&routes::ORGANIZER_DONATIONS_XLSX, donations::export_donations)
        .route(&routes::ORGANIZER_TICKET_REVENUE, ticket_revenue::show_ticket_revenue)
        .route(&routes::ORGANIZER_TICKET_REVENUE_CSV, ticket_revenue::export_ticket_revenue)
        .route(&routes::ORGANIZER_TICKET_REVENUE_XLSX, ticket_revenue::export_ticket_revenue)
        .route(&routes::ORGANIZER_DEFERRED_CSV, accounting_balances::export_deferred_revenue)
        .route(&routes::ORGANIZER_DEFERRED_XLSX, accounting_balances::export_deferred_revenue)
        .route(&routes::OPERATOR_SELLER_BALANCES, accounting_balances::show_seller_balances)
        .route(&routes::OPERATOR_SELLER_PAYMENTS, statements::show_statements)
        .route(&routes::OPERATOR_SELLER_PAYMENTS_POST, statements::submit_statement)
        .route(&routes::ORGANIZER_STATEMENTS, statements::show_statements)
        .route(&routes::ORGANIZER_STATEMENTS_POST, statements::submit_statement)
        .route(&routes::ORGANIZER_DAILY_SUMMARY, daily_summary::show_summary)
        .route(&routes::ORGANIZER_DAILY_SUMMARY_CSV, daily_summary::export_summary)
        .route(&routes::ORGANIZER_ACCOUNT_MAPPING, account_mapping::show_mapping)
        .route(&routes::ORGANIZER_ACCOUNT_MAPPING_POST, account_mapping::submit_mapping)
        .route(&routes::ORGANIZER_VENUE_IMAGES, images::show_venue_images)
        .route(&routes::ORGANIZER_EVENT_IMAGES, images::show_event_images)
        .route(&routes::ORGANIZER_LOGO, logo::show_logo)
        .route(&routes::ORGANIZER_EVENT_NEW, event_form::show_new_event)
        .route(&routes::ORGANIZER_EVENT_NEW_POST, event_form::create_event)
        .route(&routes::ORGANIZER_IMPORT, schedule::show_import)
        .route(&routes::ORGANIZER_GIFT_CARDS, list::show_cards)
        .route(&routes::ORGANIZER_GIFT_CARD_SEARCH, list::search_cards)
        .route(&routes::ORGANIZER_GIFT_CARDS_CSV, list::export_cards)
        .route(&routes::ORGANIZER_GIFT_CARDS_XLSX, list::export_cards)
        .route(&routes::ORGANIZER_GIFT_CARD_WRITE_OFF, list::show_write_off)
        .route(&routes::ORGANIZER_GIFT_CARD_WRITE_OFF_POST, list::submit_write_off)
        .route(&routes::ORGANIZER_GIFT_CARD, card::show_card)
        .route(&routes::ORGANIZER_GIFT_CARD_POST, card::submit_change)
        .route(&routes::ORGANIZER_GIFT_CARD_NEW, card::show_issue_form)
        .route(&routes::ORGANIZER_GIFT_CARD_NEW_POST, card::issue_card)
        .route(&routes::ORGANIZER_GIFT_CARD_IMPORT, card::show_import)
        .route(&routes::ORGANIZER_ORDER_IMPORTS, orders::show_order_import)
        .route(&routes::ORGANIZER_DRAFTS, event_form::show_new_event)
        .route(&routes::ORGANIZER_DRAFTS_POST, event_form::create_event)
        .route(&routes::ORGANIZER_CALENDAR, calendar::show_calendar)
        .route(&routes::ORGANIZER_CALENDAR_POST, calendar::submit_change)
        .route(&routes::ORGANIZER_SCHEDULE, publishing::show_drafts)
        .route(&routes::ORGANIZER_SCHEDULE_POST, publishing::submit_publishing_action)
        .route(&routes::ORGANIZER_EVENT, event::show_event)
        .route(&routes::ORGANIZER_EVENT_EDIT, event_form::show_edit_event)
        .route(&routes::ORGANIZER_EVENT_EDIT_POST, event_form::update_event)
        .route(&routes::ORGANIZER_EVENT_DUPLICATION, event_form::duplicate_event)
        .route(&routes::ORGANIZER_STANDING_EVENT, standing_event::show_form)
        .route(&routes::ORGANIZER_STANDING_EVENT_POST, standing_event::submit_form)
        .route(&routes::ORGANIZER_EVENT_DELETION, event_form::delete_event)
        .route(&routes::ORGANIZER_PROMO_CODES, promo_codes::show_codes)
        .route(&routes::ORGANIZER_PROMO_CODES_POST, promo_codes::submit_codes)
        .route(&routes::ORGANIZER_PROMO_CODES_CSV, promo_codes::export_codes)
        .route(&routes::ORGANIZER_PROMO_CODES_XLSX, promo_codes::export_codes)
        .route(&routes::ORGANIZER_EVENT_ORDERS, order_list::list_event_orders)
        .route(&routes::ORGANIZER_PERFORMANCE_NEW, performance_form::show_new_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_NEW_POST, performance_form::create_performance)
        .route(&routes::ORGANIZER_RECURRENCE, recurrence::show_recurrence_form)
        .route(&routes::ORGANIZER_RECURRENCE_POST, recurrence::preview_or_create_recurrence)
        .route(&routes::ORGANIZER_BULK_EDIT, bulk_edit::show_form)
        .route(&routes::ORGANIZER_BULK_EDIT_POST, bulk_edit::submit_form)
        .route(&routes::ORGANIZER_PERFORMANCE, live_sales::show_live_sales)
        .route(&routes::ORGANIZER_PERFORMANCE_EDIT, performance_form::show_edit_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_EDIT_POST, performance_form::update_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_RULES, sales_rules::show_rules)
        .route(&routes::ORGANIZER_PERFORMANCE_RULES_POST, sales_rules::submit_rules)
        .route(&routes::ORGANIZER_PACKAGES, staff::list_packages)
        .route(&routes::ORGANIZER_PACKAGE_NEW, staff::form::show_new)
        .route(&routes::ORGANIZER_PACKAGE_NEW_POST, staff::form::create)
        .route(&routes::ORGANIZER_PACKAGE, staff::form::show_stored)
        .route(&routes::ORGANIZER_PACKAGE_POST, staff::form::update)
        .route(&routes::ORGANIZER_PACKAGE_DELETION, staff::form::delete)
        .route(&routes::ORGANIZER_RENEWALS, staff::renewals::show_renewals)
        .route(&routes::ORGANIZER_SUBSCRIBERS_CSV, staff::subscribers::export)
        .route(&routes::ORGANIZER_SUBSCRIBERS_XLSX, staff::subscribers::export)
        .route(&routes::ORGANIZER_RENEWALS_POST, staff::renewals::submit_action)
        .route(&routes::ORGANIZER_SUBSCRIBER_IMPORT, staff::renewals::show_import)
        .route(&routes::ORGANIZER_PRICE_LISTS, price_lists::list_price_lists)
        .route(&routes::ORGANIZER_PRICE_LIST_NEW, shared_terms::show_terms)
        .route(&routes::ORGANIZER_PRICE_LIST_NEW_POST, shared_terms::submit_terms)
        .route(&routes::ORGANIZER_TERMS_UPDATES, price_lists::show_updates)
        .route(&routes::ORGANIZER_TERMS_UPDATES_POST, price_lists::resume_updates)
        .route(&routes::ORGANIZER_PRICE_LIST, shared_terms::show_terms)
        .route(&routes::ORGANIZER_PRICE_LIST_POST, shared_terms::submit_terms)
        .route(&routes::ORGANIZER_PRICE_LIST_DELETION, price_lists::preview_deletion)
        .route(&routes::ORGANIZER_PRICE_LIST_DELETION_POST, price_lists::delete_price_list)
        .route(&routes::ORGANIZER_TERMS, shared_terms::show_terms)
        .route(&routes::ORGANIZER_TERMS_POST, shared_terms::submit_terms)
        .route(&routes::ORGANIZER_VENUE_TERMS, shared_terms::show_terms)
        .route(&routes::ORGANIZER_VENUE_TERMS_POST, shared_terms::submit_terms)
        .route(&routes::ORGANIZER_EVENT_TERMS, shared_terms::show_terms)
        .route(&routes::ORGANIZER_EVENT_TERMS_POST, shared_terms::submit_terms)
        .route(&routes::ORGANIZER_PERFORMANCE_DELETION, performance_form::delete_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_ORDERS, order_list::list_performance_orders)
        .route(&routes::ORGANIZER_PERFORMANCE_CANCELLATION, performance_cancellation::preview_cancellation)
        .route(&routes::ORGANIZER_PERFORMANCE_CANCELLATION_POST, performance_cancellation::cancel_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_RESCHEDULE, rescheduling::show_reschedule_form)
        .route(&routes::ORGANIZER_PERFORMANCE_RESCHEDULE_POST, rescheduling::reschedule_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_SCAN_UNDO, earlier_scans::undo_earlier_scans)
        .route(&routes::ORGANIZER_WAITING_ROOM, settings::show_room)
        .route(&routes::ORGANIZER_WAITING_ROOM_POST, settings::change_room)
        .route(&routes::ORGANIZER_WAITLIST, parties::show_waitlist)
        .route(&routes::ORGANIZER_ANNOUNCEMENTS, announcement_page::show_announcements)
        .route(&routes::ORGANIZER_ANNOUNCEMENTS_POST, announcement_page::submit_announcement)
        .route(&routes::ORGANIZER_MESSAGES, scheduled_emails::list_scheduled_emails)
        .route(&routes::ORGANIZER_MESSAGES_POST, scheduled_emails::submit_scheduled_email)
        .route(&routes::ORGANIZER_EVENT_DATES_TABLE, csv_exports::export_performances)
        .route(&routes::ORGANIZER_EVENT_ORDERS_TABLE, csv_exports::export_event_tickets)
        .route(&routes::ORGANIZER_PERFORMANCE_ORDERS_TABLE, csv_exports::export_performance_tickets)
        .route(&routes::ORGANIZER_EVENT_ORDERS_XLSX, csv_exports::export_event_tickets)
        .route(&routes::ORGANIZER_PERFORMANCE_ORDERS_XLSX, csv_exports::export_performance_tickets)
        .route(&routes::ORGANIZER_ANALYTICS, analytics::show_sales_report)
        .route(&routes::ORGANIZER_ANALYTICS_TABLE, analytics::export_sales_csv)
        .route(&routes::ORGANIZER_WEBHOOKS, webhooks::list_endpoints)
        .route(&routes::ORGANIZER_WEBHOOKS_POST, webhooks::add_endpoint)
        .route(&routes::ORGANIZER_WEBHOOK, webhooks::show_endpoint)
        .route(&routes::ORGANIZER_WEBHOOK_POST, webhooks::submit_endpoint_action)
        .route(&routes::ORGANIZER_AUDIT, audit_log::show_audit_log)
        .route(&routes::ORGANIZER_AUDIT_CSV, audit_log::export_audit_log)
        .route(&routes::ORGANIZER_AUDIT_XLSX, audit_log::export_audit_log)
        .route(&routes::OPERATOR_AUDIT, audit_log::show_audit_log)
        .route(&routes::OPERATOR_AUDIT_CSV, audit_log::export_audit_log)
        .route(&routes::OPERATOR_AUDIT_XLSX, audit_log::export_audit_log)
        .route(&routes::ORGANIZER_SETTINGS, profile::show_settings)
        .route(&routes::ORGANIZER_SETTINGS_POST, profile::update_settings)
        .route(&routes::ORGANIZER_SHARES_POST, profile::update_settings)
        .route(&routes::ORGANIZER_POLICY_POST, profile::update_policy)
        .route(&routes::ORGANIZER_HOST_NAME, host_name::show_host_name)
        .route(&routes::ORGANIZER_HOST_NAME_POST, host_name::update_host_name)
        .route(&routes::ORGANIZER_STOREFRONT, storefront::show_storefront)
        .route(&routes::ORGANIZER_STOREFRONT_POST, storefront::save_slug)
        .route(&routes::ORGANIZER_INVOICING, invoicing::show_invoicing)
        .route(&routes::ORGANIZER_INVOICING_POST, invoicing::save_invoicing)
        .route(&routes::ORGANIZER_TEAM, team::show_team)
        .route(&routes::ORGANIZER_TEAM_POST, team::update_team)
        .route(&routes::ORGANIZER_TEAM_REMOVAL, team::remove_member)
        .route(&routes::ORGANIZER_API_KEYS, api_keys::show_api_keys)
        .route(&routes::ORGANIZER_API_KEYS_POST, api_keys::update_api_keys)
        .route(&routes::ORGANIZER_PAYOUTS, payouts::show_payouts)
        .route(&routes::ORGANIZER_PAYOUTS_POST, payouts::start_onboarding)
        .route(&routes::PAGE_INVITATION, invitation::show_invitation)
        .route(&routes::PAGE_INVITATION_POST, invitation::accept_invitation)
        .route(&routes::ORGANIZER_ORDER_SEARCH, order_list::list_orders)
        .route(&routes::ORGANIZER_ORDERS_CSV, csv_exports::export_orders)
        .route(&routes::ORGANIZER_ORDERS_XLSX, csv_exports::export_orders)
        .route(&routes::ORGANIZER_ORDER, order::show_order)
        .route(&routes::ORGANIZER_ORDER_REFUND, staff_refund::show_refund_form)
        .route(&routes::ORGANIZER_ORDER_REFUND_POST, staff_refund::issue_refund)
        .route(&routes::ORGANIZER_ORDER_EXCHANGE, staff_exchange::show_exchange)
        .route(&routes::ORGANIZER_ORDER_EXCHANGE_POST, staff_exchange::submit_exchange)
        .route(&routes::ORGANIZER_ORDER_SEATS, seat_move::show_seat_move)
        .route(&routes::ORGANIZER_ORDER_SEATS_POST, seat_move::submit_seat_move)
        .route(&routes::ORGANIZER_ORDER_EMAILS, order_emails::resend_or_stop_email)
        .route(&routes::ORGANIZER_ORDER_SCAN_UNDO, order::undo_scan)
        .route(&routes::ORGANIZER_ORDER_SETTLEMENT, settlement::show_settlement_form)
        .route(&routes::ORGANIZER_ORDER_SETTLEMENT_POST, settlement::submit_settlement)
        .route(&routes::ORGANIZER_ORDER_BUYER, change_buyer::show_buyer_form)
        .route(&routes::ORGANIZER_ORDER_BUYER_POST, change_buyer::submit_buyer_change)
        .route(&routes::ORGANIZER_ORDER_TRANSFER, staff_transfer::show_transfer_form)
        .route(&routes::ORGANIZER_ORDER_TRANSFER_POST, staff_transfer::submit_transfer)
        .route(&routes::ORGANIZER_ORDER_ANSWERS, answers::show_answers_form)
        .route(&routes::ORGANIZER_ORDER_ANSWERS_POST, answers::submit_answers)
        .route(&routes::ORGANIZER_ORDER_ATTENDEES, staff_attendees::show_names_form)
        .route(&routes::ORGANIZER_ORDER_ATTENDEES_POST, staff_attendees::submit_names)
        .route(&routes::ORGANIZER_DOCUMENTS, documents::list_documents)
        .route(&routes::ORGANIZER_WAITING_INVOICES_POST, documents::issue_waiting_invoices)
        .route(&routes::ORGANIZER_DOCUMENTS_CSV, documents::export_documents)
        .route(&routes::ORGANIZER_DOCUMENTS_XLSX, documents::export_documents)
        .route(&routes::ORGANIZER_CUSTOMERS, customers::list_customers)
        .route(&routes::ORGANIZER_CUSTOMERS_CSV, customers::export_customers)
        .route(&routes::ORGANIZER_CUSTOMERS_XLSX, customers::export_customers)
        .route(&routes::ORGANIZER_WITHDRAWALS_CSV, withdrawals::export_withdrawals)
        .route(&routes::ORGANIZER_WITHDRAWALS_XLSX, withdrawals::export_withdrawals)
        .route(&routes::ORGANIZER_CUSTOMER, customer::show_customer)
        .route(&routes::ORGANIZER_CUSTOMER_POST, customer::submit_contact)
        .route(&routes::ORGANIZER_RENEWAL_CUSTOMER, customer::show_customer)
        .route(&routes::ORGANIZER_RENEWAL_CUSTOMER_POST, customer::submit_contact)
        .route(&routes::ORGANIZER_CUSTOMER_EMAIL, email_change::show_email_form)
        .route(&routes::ORGANIZER_CUSTOMER_EMAIL_POST, email_change::submit_email)
        .route(&routes::ORGANIZER_CUSTOMER_MERGE, merge::show_merge)
        .route(&routes::ORGANIZER_CUSTOMER_MERGE_POST, merge::submit_merge)
        .route(&routes::ORGANIZER_CUSTOMER_MOVE, merge::show_merge)
        .route(&routes::ORGANIZER_CUSTOMER_MOVE_POST, merge::submit_move)
        .route(&routes::ORGANIZER_CUSTOMER_ERASURE, customer_erasure::review_erasure)
        .route(&routes::ORGANIZER_CUSTOMER_ERASURE_POST, customer_erasure::erase_customer)
        .route(&routes::ORGANIZER_CUSTOMER_EXPORT, customer::download_customer)
        .route(&routes::ORGANIZER_CONSENT_WITHDRAWAL, customer::withdraw_consent)
        .route(&routes::SUPPORT_ORDER, order::show_order)
        .route(&routes::SUPPORT_ORDER_BUYER, change_buyer::show_buyer_form)
        .route(&routes::SUPPORT_ORDER_BUYER_POST, change_buyer::submit_buyer_change)
        .route(&routes::SUPPORT_ORDER_TRANSFER, staff_transfer::show_transfer_form)
        .route(&routes::SUPPORT_ORDER_TRANSFER_POST, staff_transfer::submit_transfer)
        .route(&routes::SUPPORT_ORDER_ANSWERS, answers::show_answers_form)
        .route(&routes::SUPPORT_ORDER_ANSWERS_POST, answers::submit_answers)
        .route(&routes::SUPPORT_ORDER_ATTENDEES, staff_attendees::show_names_form)
        .route(&routes::SUPPORT_ORDER_ATTENDEES_POST, staff_attendees::submit_names)
        .route(&routes::SUPPORT_ORDER_REFUND, staff_refund::show_refund_form)
        .route(&routes::SUPPORT_ORDER_REFUND_POST, staff_refund::issue_refund)
        .route(&routes::SUPPORT_ORDER_EXCHANGE, staff_exchange::show_exchange)
        .route(&routes::SUPPORT_ORDER_EXCHANGE_POST, staff_exchange::submit_exchange)
        .route(&routes::SUPPORT_ORDER_EMAILS, order_emails::resend_or_stop_email)
        .route(&routes::SUPPORT_ORDER_SETTLEMENT, settlement::show_settlement_form)
        .route(&routes::SUPPORT_ORDER_SETTLEMENT_POST, settlement::submit_settlement)
        .route(&routes::ORGANIZER_HALL_NEW, halls::show_new_hall)
        .route(&routes::ORGANIZER_HALL, halls::show_hall_editor)
        .route(&routes::ORGANIZER_HALL_CAPACITY, capacity::hall::show_form)
        .route(&routes::ORGANIZER_HALL_CAPACITY_POST, capacity::hall::submit_form)
        .route(&routes::ORGANIZER_CAPACITY, capacity::performance::show_form)
        .route(&routes::ORGANIZER_CAPACITY_POST, capacity::performance::submit_form)
        .route(&routes::ORGANIZER_KILLS, halls::show_seat_kills)
}
