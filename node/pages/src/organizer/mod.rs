//! The organizer pages under `/organizer`: venues, events, performances, sales and orders.
//!
//! Organizers see their own data, and operators see everything. Each step is a form that works without
//! JavaScript; scripts only keep figures up to date. A [`form`] is declared in Rust and rendered by one
//! template. Errors appear at their fields and input is preserved ([`form_state`]). Cancellations and refunds
//! have a confirmation page that shows the people and amounts affected.
//!
//! | module | pages |
//! |---|---|
//! | [`setup`] | the checklist that leads to the first sale |
//! | [`dashboard`], [`today`], [`attention`] | `/organizer` |
//! | [`sidebar`], [`navigation`] | the sidebar of all staff pages, and the organization switcher |
//! | [`event_list`], [`search`] | the list of events, and the search of events, customers and orders |
//! | [`venues`] | venues and their halls |
//! | [`box_office`] | a venue's clerks, scanners, branches and allotments |
//! | [`images`] | images of an event or venue |
//! | [`logo`] | the organization's logo |
//! | [`halls`] | the editors for seat maps and kills |
//! | [`event_form`], [`event`], [`performance_table`] | event forms, and an event with its performances |
//! | [`standing_event`] | an event without seats, from one form |
//! | [`publishing`] | drafts and their publication; promoted events |
//! | [`gift_cards`] | issued gift cards, credit and passes |
//! | [`promo_codes`] | an event's promo and presale codes |
//! | [`performance_form`], [`performance_series`] | time, hall and sales terms of one performance or a series |
//! | [`terms_editor`], [`rules_form`] | the editor for prices and sales rules |
//! | [`sales_rules`], [`shared_terms`] | its pages for a performance, and for an organization, venue, event or price list |
//! | [`price_lists`], [`list_conditions`], [`terms_report`] | price lists, and the performances that a change affects |
//! | [`bulk_edit`], [`bulk_kinds`], [`bulk_change`] | one change to many performances, with a preview |
//! | [`packages`] | season tickets and their renewals |
//! | [`calendar`] | the week planner |
//! | [`import`] | importing performances from a file |
//! | [`live_sales`] | live sales of a performance |
//! | [`waiting_room`] | a performance's waiting room |
//! | [`orders`], [`order`], [`refunds`] | orders and refunds; support has the order pages under `/support` |
//! | [`refund_review`] | the step that confirms a refund |
//! | [`transfer`] | transferring tickets for their buyer |
//! | [`order_filters`] | the filter form of the Orders tab |
//! | [`purchase_rows`] | a purchase as one row of a list or search |
//! | [`order_items`], [`order_money`], [`order_emails`] | the sections of the order page |
//! | [`order_history`] | who changed an order or scanned its tickets |
//! | [`balances`], [`settlement`] | unpaid refunds and open invoices, and the forms that settle them |
//! | [`card_products`] | the gift cards and passes on sale |
//! | [`comps`] | complimentary tickets |
//! | [`documents`] | receipts, invoices and credit notes, and their export |
//! | [`csv_exports`], [`order_reader`] | exports of performances, orders and tickets |
//! | [`spreadsheet`] | tables that download as CSV or `.xlsx` |
//! | [`accounting`], [`journal_export`] | the settlement report, closing periods, and journal exports |
//! | [`accounting_balances`] | deferred revenue, and the money that sellers are owed |
//! | [`account_mapping`], [`daily_summary`] | the export for accounting programs |
//! | [`statements`] | deposits, payments and fees |
//! | [`venue_reports`] | till closings, voids and comps, and what resellers owe |
//! | [`analytics`] | sales reports |
//! | [`announcement_page`], [`scheduled_emails`] | immediate and scheduled e-mails to ticket holders |
//! | [`webhooks`] | webhook endpoints and their deliveries |
//! | [`audit_log`] | the audit log; operators have the platform's under `/operator` |
//! | [`settings`], [`team`], [`invitation`], [`api_keys`], [`payouts`], [`invoicing`] | the organization itself |
//! | [`cancellation`], [`rescheduling`] | cancelling and rescheduling a performance |
//!
//! **Architecture invariant**: like all pages, these contain no business logic. They call the same catalog
//! writer, ledger and accounting services as the API.

mod access;
mod account_mapping;
mod accounting;
mod accounting_balances;
mod add_ons;
mod analytics;
mod announcement_page;
mod answers;
mod api_keys;
mod attention;
mod audit_log;
mod balances;
mod box_office;
mod bulk_actions;
mod bulk_change;
mod bulk_edit;
mod bulk_kinds;
mod bulk_price_list;
mod calendar;
mod cancellation;
mod card_list;
mod card_lookup;
mod card_products;
mod change_buyer;
mod comps;
mod credentials;
mod csv_exports;
mod customer;
mod customers;
mod daily_summary;
mod dashboard;
mod distributor_report;
mod documents;
mod event;
mod event_form;
mod event_list;
mod exchange;
mod form;
mod form_json;
mod form_state;
mod gift_cards;
mod hall_selection;
mod halls;
mod host_name;
mod images;
mod import;
mod input_preview;
mod invitation;
mod invoicing;
mod journal_export;
mod list_conditions;
mod live_sales;
mod localizer;
mod logo;
mod lookup_hits;
pub(crate) mod navigation;
mod order;
mod order_emails;
mod order_filters;
mod order_history;
mod order_import;
mod order_items;
mod order_lines;
mod order_money;
mod order_payments;
mod order_reader;
mod orders;
mod organization_forms;
mod packages;
mod payouts;
mod performance_form;
mod performance_series;
mod performance_table;
mod price_lists;
mod promo_codes;
mod publishing;
mod purchase_rows;
mod refund_review;
mod refunds;
mod rescheduling;
mod reservations;
mod rules_form;
mod sales_rules;
mod scheduled_emails;
mod search;
mod seat_move;
mod settings;
mod settlement;
mod setup;
mod shared_terms;
pub(crate) mod sidebar;
mod spreadsheet;
mod standing_event;
mod statements;
mod storefront;
mod team;
mod terms_editor;
mod terms_report;
mod today;
mod transfer;
mod validation_messages;
mod venue_reports;
mod venues;
mod view_models;
mod waiting_room;
mod waitlist;
mod webhooks;

pub(crate) use lookup_hits::LookupHits;
use marquee_http::routing::Routes;
use marquee_http::{App, routes};
pub(crate) use order_items::has_remaining_dates;
pub(crate) use purchase_rows::PurchaseRow;
pub(crate) use refunds::can_refund;

/// Builds the routes of the organizer pages.
pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .route(&routes::ORGANIZER, dashboard::show_dashboard)
        .route(&routes::ORGANIZER_SWITCH, navigation::switch_organization)
        .route(&routes::ORGANIZER_SEARCH, search::show_results)
        .route(&routes::ORGANIZER_SEARCH_POST, card_lookup::submit_search)
        .route(&routes::ORGANIZER_EVENTS, event_list::list_events)
        .route(&routes::ORGANIZER_BOX_OFFICES, box_office::list_box_offices)
        .route(&routes::ORGANIZER_VENUES, venues::list_venues)
        .route(&routes::ORGANIZER_SETUP, setup::show_checklist)
        .route(&routes::ORGANIZER_VENUE_NEW, venues::show_new_venue)
        .route(&routes::ORGANIZER_VENUE_NEW_POST, venues::create_venue)
        .route(&routes::ORGANIZER_VENUE, venues::show_venue)
        .route(&routes::ORGANIZER_VENUE_POST, venues::update_venue)
        .route(&routes::ORGANIZER_VENUE_DELETION, venues::delete_venue)
        .route(&routes::ORGANIZER_OFFICE, box_office::show_box_office)
        .route(&routes::ORGANIZER_BALANCES, balances::show_balances)
        .route(&routes::ORGANIZER_CARD_PRODUCTS, card_products::show_products)
        .route(&routes::ORGANIZER_CARD_PRODUCTS_POST, card_products::submit_product)
        .route(&routes::ORGANIZER_CARD_PRODUCT_DELETION, card_products::submit_deletion)
        .route(&routes::ORGANIZER_COMPS, comps::show_comp_form)
        .route(&routes::ORGANIZER_COMPS_POST, comps::submit_comps)
        .route(&routes::ORGANIZER_DISTRIBUTOR, distributor_report::show_report)
        .route(&routes::ORGANIZER_DISTRIBUTOR_CSV, distributor_report::export_report)
        .route(&routes::ORGANIZER_DISTRIBUTOR_XLSX, distributor_report::export_report)
        .route(&routes::ORGANIZER_REPORTS, venue_reports::show_reports)
        .route(&routes::ORGANIZER_REPORTS_CSV, venue_reports::export_report)
        .route(&routes::ORGANIZER_REPORTS_XLSX, venue_reports::export_report)
        .route(&routes::ORGANIZER_ACCOUNTING, accounting::show_accounting)
        .route(&routes::ORGANIZER_JOURNAL_CSV, journal_export::export_journal)
        .route(&routes::ORGANIZER_JOURNAL_XLSX, journal_export::export_journal)
        .route(&routes::ORGANIZER_SETTLEMENT_CSV, accounting::export_settlement)
        .route(&routes::ORGANIZER_SETTLEMENT_XLSX, accounting::export_settlement)
        .route(&routes::ORGANIZER_PERIODS_POST, accounting::close_period)
        .route(&routes::ORGANIZER_ACCOUNTING_BALANCES, accounting_balances::show_balances)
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
        .route(&routes::ORGANIZER_VENUE_PICTURES, images::show_venue_images)
        .route(&routes::ORGANIZER_EVENT_PICTURES, images::show_event_images)
        .route(&routes::ORGANIZER_LOGO, logo::show_logo)
        .route(&routes::ORGANIZER_EVENT_NEW, event_form::show_new_event)
        .route(&routes::ORGANIZER_EVENT_NEW_POST, event_form::create_event)
        .route(&routes::ORGANIZER_IMPORT, import::show_import)
        .route(&routes::ORGANIZER_GIFT_CARDS, card_list::show_cards)
        .route(&routes::ORGANIZER_GIFT_CARD_SEARCH, card_list::search_cards)
        .route(&routes::ORGANIZER_GIFT_CARDS_CSV, card_list::export_cards)
        .route(&routes::ORGANIZER_GIFT_CARDS_XLSX, card_list::export_cards)
        .route(&routes::ORGANIZER_GIFT_CARD_WRITE_OFF, card_list::show_write_off)
        .route(&routes::ORGANIZER_GIFT_CARD_WRITE_OFF_POST, card_list::submit_write_off)
        .route(&routes::ORGANIZER_GIFT_CARD, gift_cards::show_card)
        .route(&routes::ORGANIZER_GIFT_CARD_POST, gift_cards::submit_change)
        .route(&routes::ORGANIZER_GIFT_CARD_NEW, gift_cards::show_issue_form)
        .route(&routes::ORGANIZER_GIFT_CARD_NEW_POST, gift_cards::issue_card)
        .route(&routes::ORGANIZER_GIFT_CARD_IMPORT, gift_cards::show_import)
        .route(&routes::ORGANIZER_ORDER_IMPORTS, order_import::show_order_import)
        .route(&routes::ORGANIZER_DRAFTS, event_form::show_new_event)
        .route(&routes::ORGANIZER_DRAFTS_POST, event_form::create_event)
        .route(&routes::ORGANIZER_CALENDAR, calendar::show_calendar)
        .route(&routes::ORGANIZER_CALENDAR_POST, calendar::submit_change)
        .route(&routes::ORGANIZER_PROGRAMME, publishing::show_drafts)
        .route(&routes::ORGANIZER_PROGRAMME_POST, publishing::submit_publishing_action)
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
        .route(&routes::ORGANIZER_EVENT_ORDERS, orders::list_event_orders)
        .route(&routes::ORGANIZER_PERFORMANCE_NEW, performance_form::show_new_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_NEW_POST, performance_form::create_performance)
        .route(&routes::ORGANIZER_SERIES, performance_series::show_series_form)
        .route(&routes::ORGANIZER_SERIES_POST, performance_series::preview_or_create_series)
        .route(&routes::ORGANIZER_BULK_EDIT, bulk_edit::show_form)
        .route(&routes::ORGANIZER_BULK_EDIT_POST, bulk_edit::submit_form)
        .route(&routes::ORGANIZER_PERFORMANCE, live_sales::show_live_sales)
        .route(&routes::ORGANIZER_PERFORMANCE_EDIT, performance_form::show_edit_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_EDIT_POST, performance_form::update_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_RULES, sales_rules::show_rules)
        .route(&routes::ORGANIZER_PERFORMANCE_RULES_POST, sales_rules::submit_rules)
        .route(&routes::ORGANIZER_PACKAGES, packages::list_packages)
        .route(&routes::ORGANIZER_PACKAGE_NEW, packages::form::show_new)
        .route(&routes::ORGANIZER_PACKAGE_NEW_POST, packages::form::create)
        .route(&routes::ORGANIZER_PACKAGE, packages::form::show_stored)
        .route(&routes::ORGANIZER_PACKAGE_POST, packages::form::update)
        .route(&routes::ORGANIZER_PACKAGE_DELETION, packages::form::delete)
        .route(&routes::ORGANIZER_RENEWALS, packages::renewals::show_renewals)
        .route(&routes::ORGANIZER_SUBSCRIBERS_CSV, packages::subscribers::export)
        .route(&routes::ORGANIZER_SUBSCRIBERS_XLSX, packages::subscribers::export)
        .route(&routes::ORGANIZER_RENEWALS_POST, packages::renewals::submit_action)
        .route(&routes::ORGANIZER_SUBSCRIBER_IMPORT, packages::renewals::show_import)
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
        .route(&routes::ORGANIZER_PERFORMANCE_ORDERS, orders::list_performance_orders)
        .route(&routes::ORGANIZER_PERFORMANCE_CANCELLATION, cancellation::preview_cancellation)
        .route(&routes::ORGANIZER_PERFORMANCE_CANCELLATION_POST, cancellation::cancel_performance)
        .route(&routes::ORGANIZER_PERFORMANCE_RESCHEDULE, rescheduling::show_reschedule_form)
        .route(&routes::ORGANIZER_PERFORMANCE_RESCHEDULE_POST, rescheduling::reschedule_performance)
        .route(&routes::ORGANIZER_WAITING_ROOM, waiting_room::show_room)
        .route(&routes::ORGANIZER_WAITING_ROOM_POST, waiting_room::change_room)
        .route(&routes::ORGANIZER_WAITLIST, waitlist::show_waitlist)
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
        .route(&routes::ORGANIZER_SETTINGS, settings::show_settings)
        .route(&routes::ORGANIZER_SETTINGS_POST, settings::update_settings)
        .route(&routes::ORGANIZER_SHARES_POST, settings::update_settings)
        .route(&routes::ORGANIZER_POLICY_POST, settings::update_policy)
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
        .route(&routes::ORGANIZER_ORDER_SEARCH, orders::list_orders)
        .route(&routes::ORGANIZER_ORDERS_CSV, csv_exports::export_orders)
        .route(&routes::ORGANIZER_ORDERS_XLSX, csv_exports::export_orders)
        .route(&routes::ORGANIZER_ORDER, order::show_order)
        .route(&routes::ORGANIZER_ORDER_REFUND, refunds::show_refund_form)
        .route(&routes::ORGANIZER_ORDER_REFUND_POST, refunds::issue_refund)
        .route(&routes::ORGANIZER_ORDER_EXCHANGE, exchange::show_exchange)
        .route(&routes::ORGANIZER_ORDER_EXCHANGE_POST, exchange::submit_exchange)
        .route(&routes::ORGANIZER_ORDER_SEATS, seat_move::show_seat_move)
        .route(&routes::ORGANIZER_ORDER_SEATS_POST, seat_move::submit_seat_move)
        .route(&routes::ORGANIZER_ORDER_LETTERS, order_emails::resend_or_stop_email)
        .route(&routes::ORGANIZER_ORDER_SCAN_UNDO, order::undo_scan)
        .route(&routes::ORGANIZER_ORDER_SETTLEMENT, settlement::show_settlement_form)
        .route(&routes::ORGANIZER_ORDER_SETTLEMENT_POST, settlement::submit_settlement)
        .route(&routes::ORGANIZER_ORDER_BUYER, change_buyer::show_buyer_form)
        .route(&routes::ORGANIZER_ORDER_BUYER_POST, change_buyer::submit_buyer_change)
        .route(&routes::ORGANIZER_ORDER_TRANSFER, transfer::show_transfer_form)
        .route(&routes::ORGANIZER_ORDER_TRANSFER_POST, transfer::submit_transfer)
        .route(&routes::ORGANIZER_ORDER_ANSWERS, answers::show_answers_form)
        .route(&routes::ORGANIZER_ORDER_ANSWERS_POST, answers::submit_answers)
        .route(&routes::ORGANIZER_DOCUMENTS, documents::list_documents)
        .route(&routes::ORGANIZER_WAITING_INVOICES_POST, documents::issue_waiting_invoices)
        .route(&routes::ORGANIZER_DOCUMENTS_CSV, documents::export_documents)
        .route(&routes::ORGANIZER_DOCUMENTS_XLSX, documents::export_documents)
        .route(&routes::ORGANIZER_CUSTOMERS, customers::list_customers)
        .route(&routes::ORGANIZER_CUSTOMERS_CSV, customers::export_customers)
        .route(&routes::ORGANIZER_CUSTOMERS_XLSX, customers::export_customers)
        .route(&routes::ORGANIZER_CUSTOMER, customer::show_customer)
        .route(&routes::ORGANIZER_CUSTOMER_POST, customer::submit_contact)
        .route(&routes::ORGANIZER_RENEWAL_CUSTOMER, customer::show_customer)
        .route(&routes::ORGANIZER_RENEWAL_CUSTOMER_POST, customer::submit_contact)
        .route(&routes::ORGANIZER_CONSENT_WITHDRAWAL, customer::withdraw_consent)
        .route(&routes::SUPPORT_ORDER, order::show_order)
        .route(&routes::SUPPORT_ORDER_BUYER, change_buyer::show_buyer_form)
        .route(&routes::SUPPORT_ORDER_BUYER_POST, change_buyer::submit_buyer_change)
        .route(&routes::SUPPORT_ORDER_TRANSFER, transfer::show_transfer_form)
        .route(&routes::SUPPORT_ORDER_TRANSFER_POST, transfer::submit_transfer)
        .route(&routes::SUPPORT_ORDER_ANSWERS, answers::show_answers_form)
        .route(&routes::SUPPORT_ORDER_ANSWERS_POST, answers::submit_answers)
        .route(&routes::SUPPORT_ORDER_REFUND, refunds::show_refund_form)
        .route(&routes::SUPPORT_ORDER_REFUND_POST, refunds::issue_refund)
        .route(&routes::SUPPORT_ORDER_EXCHANGE, exchange::show_exchange)
        .route(&routes::SUPPORT_ORDER_EXCHANGE_POST, exchange::submit_exchange)
        .route(&routes::SUPPORT_ORDER_LETTERS, order_emails::resend_or_stop_email)
        .route(&routes::SUPPORT_ORDER_SETTLEMENT, settlement::show_settlement_form)
        .route(&routes::SUPPORT_ORDER_SETTLEMENT_POST, settlement::submit_settlement)
        .route(&routes::ORGANIZER_HALL_NEW, halls::show_new_hall)
        .route(&routes::ORGANIZER_HALL, halls::show_hall_editor)
        .route(&routes::ORGANIZER_KILLS, halls::show_seat_kills)
}
