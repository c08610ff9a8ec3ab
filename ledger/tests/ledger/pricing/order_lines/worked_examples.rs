//! Worked examples, each with its reason and its exact amounts in minor units.
//!
//! The amounts of several examples are facts from the tests and documentation of pretix
//! (<https://github.com/pretix/pretix>). Unlike pretix, Marquee never changes a displayed price to fit its tax.

use marquee_ledger::command::CancellingParty::{self, Buyer, Seller};
use marquee_ledger::pricing::FeeScope::{Order as PerOrder, Ticket as PerTicket};
use marquee_ledger::pricing::LineRefund::{Refunded, Retained};
use marquee_ledger::pricing::Reduction::{Amount, SetPrice};
use marquee_ledger::pricing::SaleKind::{Comp, Counter};

use super::sale::{Sale, cancel, off, sale};

/// The reason, the sale, each ticket's displayed price, and the order's net amount, tax and total.
type PriceExample = (&'static str, Sale, &'static [i64], [i64; 3]);

/// The reason, the sale, the canceling party with the policy's percentage, and each cancellation's tickets and refund.
type RefundExample = (&'static str, Sale, (CancellingParty, u16), &'static [(&'static [u8], i64)]);

fn check(examples: &[PriceExample]) {
    for (reason, sale, expected_prices, expected_sums) in examples {
        let (prices, pricing) = sale.price().unwrap();
        let net = pricing.lines.iter().map(|line| line.net).sum();
        assert_eq!(prices, *expected_prices, "{reason}");
        assert_eq!([net, pricing.tax_amount(), pricing.total()], *expected_sums, "{reason}");
    }
}

#[test]
#[rustfmt::skip]
fn tax() {
    check(&[
        ("Without rules, the buyer pays the configured prices and no tax applies.",
            sale("EUR", &[4_500, 2_000]), &[4_500, 2_000], [6_500, 0, 6_500]),
        ("100.00 / 1.10 is 90.909. The net amount is rounded, and the tax is the rest.",
            sale("EUR", &[10_000]).tax_included("10"), &[10_000], [9_091, 909, 10_000]),
        ("19 % of a net price of 100.00 is added to the displayed price.",
            sale("EUR", &[10_000]).tax_added("19"), &[11_900], [10_000, 1_900, 11_900]),
        ("Each of five lines splits into 84.03 and 15.97.",
            sale("EUR", &[10_000; 5]).tax_included("19"), &[10_000; 5], [42_015, 7_985, 50_000]),
        ("500.00 / 1.19 is 420.168, so rounding once moves two cents from tax to net.",
            sale("EUR", &[10_000; 5]).tax_included("19").rounded_on_total(), &[10_000; 5], [42_017, 7_983, 50_000]),
        ("Yen have no decimals: 9,998 / 1.19 is 8,401.68, or 8,402 per line.",
            sale("JPY", &[9_998; 5]).tax_included("19"), &[9_998; 5], [42_010, 7_980, 49_990]),
        ("49,990 yen / 1.19 is 42,008.4, so rounding once moves two yen from net to tax.",
            sale("JPY", &[9_998; 5]).tax_included("19").rounded_on_total(), &[9_998; 5], [42_008, 7_982, 49_990]),
        ("No net amount plus 7 % gives 23.00. The price stays, and 21.495 rounds to 21.50.",
            sale("EUR", &[0, 2_300]).tax_included("7").rounded_on_total(), &[0, 2_300], [2_150, 150, 2_300]),
        ("19.99 plus 8.875 % is 21.764, displayed and charged as 21.76.",
            sale("USD", &[1_999]).tax_added("8.875"), &[2_176], [1_999, 177, 2_176]),
        ("A rate's fourth decimal counts: 7.0625 % of 1,000.00 is 70.625, and the half rounds up.",
            sale("USD", &[100_000]).tax_added("7.0625"), &[107_063], [100_000, 7_063, 107_063]),
        ("10.05 plus 10 % is displayed as 11.06, and three tickets cost three times that.",
            sale("USD", &[1_005; 3]).tax_added("10"), &[1_106; 3], [3_015, 303, 3_318]),
        ("Rounding once keeps the displayed sum of 33.18 and splits it at 30.164.",
            sale("USD", &[1_005; 3]).tax_added("10").rounded_on_total(), &[1_106; 3], [3_016, 302, 3_318]),
        ("At a rate of 0 %, the whole price is net.",
            sale("EUR", &[2_500]).tax_included("0"), &[2_500], [2_500, 0, 2_500]),
        ("0.03 / 1.20 is exactly 0.025, and the half goes to the net amount.",
            sale("GBP", &[3]).tax_included("20"), &[3], [3, 0, 3]),
        ("Dinars have three decimals, and tax uses all of them: 12.500 / 1.05 is 11.9048.",
            sale("KWD", &[12_500]).tax_included("5"), &[12_500], [11_905, 595, 12_500]),
        ("4.250 dinars plus 10 % is 4.675, which a card cannot pay. It becomes 4.680, of which 4.2545 is net.",
            sale("BHD", &[4_250]).tax_added("10"), &[4_680], [4_255, 425, 4_680]),
        ("1,985 yen plus 10 % is 2,183.5, which rounds up.",
            sale("JPY", &[1_985]).tax_added("10"), &[2_184], [1_985, 199, 2_184]),
    ]);
}

#[test]
#[rustfmt::skip]
fn discounts() {
    check(&[
        ("A code replaces the price of 23.00 with 12.00.",
            sale("EUR", &[2_300]).code(SetPrice(1_200)), &[1_200], [1_200, 0, 1_200]),
        ("A code takes 12.00 off 23.00.",
            sale("EUR", &[2_300]).code(Amount(1_200)), &[1_100], [1_100, 0, 1_100]),
        ("A code takes 10 % off 23.00.",
            sale("EUR", &[2_300]).code(off("10")), &[2_070], [2_070, 0, 2_070]),
        ("A set price never raises a cheaper ticket.",
            sale("EUR", &[800, 2_300]).code(SetPrice(1_200)), &[800, 1_200], [2_000, 0, 2_000]),
        ("An amount above the price makes the ticket free, and the rest is not carried over.",
            sale("EUR", &[800, 2_300]).code(Amount(1_200)), &[0, 1_100], [1_100, 0, 1_100]),
        ("Half of 9.99 is 4.995, and the price rounds up.",
            sale("EUR", &[999]).code(off("50")), &[500], [500, 0, 500]),
        ("With net prices, 5.00 off is net too: 15.00 plus 19 %.",
            sale("EUR", &[2_000]).tax_added("19").code(Amount(500)), &[1_785], [1_500, 285, 1_785]),
        ("15 % off 3.250 dinars is 2.7625, and the nearest payable price is 2.760.",
            sale("KWD", &[3_250]).code(off("15")), &[2_760], [2_760, 0, 2_760]),
        ("0.125 off 3.250 dinars is 3.125, and the nearest payable price is 3.130.",
            sale("KWD", &[3_250]).code(Amount(125)), &[3_130], [3_130, 0, 3_130]),
        ("Three tickets earn 20 % off each.",
            sale("EUR", &[12_000; 3]).group(3, "20", 0), &[9_600; 3], [28_800, 0, 28_800]),
        ("A free ticket does not complete a group of three.",
            sale("EUR", &[12_000, 12_000, 0]).group(3, "20", 0), &[12_000, 12_000, 0], [24_000, 0, 24_000]),
        ("Three for two takes off the two cheapest of six tickets, which is a seventh of each price.",
            sale("EUR", &[100, 200, 300, 400, 500, 600]).group(3, "100", 1), &[86, 171, 257, 343, 429, 514], [1_800, 0, 1_800]),
        ("Two pairs use four tickets for the better rule. The fifth gets the other rule's 5 %.",
            sale("EUR", &[10_000; 5]).group(1, "5", 0).group(2, "20", 1), &[9_000, 9_000, 9_000, 9_000, 9_500], [45_500, 0, 45_500]),
        ("Eight tickets get the discount for eight, although the one for four comes first.",
            sale("EUR", &[2_500; 8]).group(4, "10", 0).group(8, "20", 0), &[2_000; 8], [16_000, 0, 16_000]),
        ("Three for two costs twice the displayed 11.06.",
            sale("USD", &[1_005; 3]).tax_added("10").group(3, "100", 1), &[737, 737, 738], [2_011, 201, 2_212]),
        ("Three for two shares two fees of 10 %, and each ticket has its fixed fee.",
            sale("EUR", &[5_000; 3]).fee(PerTicket, 100, "10").group(3, "100", 1), &[3_766, 3_766, 3_768], [11_300, 0, 11_300]),
        ("The shares of a discount in dinars stay payable.",
            sale("KWD", &[5_000; 3]).group(3, "100", 1), &[3_330, 3_330, 3_340], [10_000, 0, 10_000]),
        ("A 10 % code does not replace a better group discount of 20 %.",
            sale("EUR", &[1_000; 3]).group(3, "20", 0).code(off("10")), &[800; 3], [2_400, 0, 2_400]),
        ("A 30 % code replaces a group discount of 20 % instead of adding to it.",
            sale("EUR", &[1_000; 3]).group(3, "20", 0).code(off("30")), &[700; 3], [2_100, 0, 2_100]),
        ("The tier that ends first applies until its last millisecond.",
            sale("EUR", &[4_000]).tier(200, off("10")).tier(100, off("25")).at(99), &[3_000], [3_000, 0, 3_000]),
        ("At the end of the first tier, the second one applies.",
            sale("EUR", &[4_000]).tier(200, off("10")).tier(100, off("25")).at(100), &[3_600], [3_600, 0, 3_600]),
        ("A code takes its 10 % off the early-bird price of 30.00.",
            sale("EUR", &[4_000]).tier(100, Amount(1_000)).code(off("10")), &[2_700], [2_700, 0, 2_700]),
    ]);
}

#[test]
#[rustfmt::skip]
fn fees_and_extras() {
    check(&[
        ("The order fee is 5 % of 100.00 plus 0.30.",
            sale("EUR", &[10_000]).fee(PerOrder, 30, "5"), &[10_000], [10_530, 0, 10_530]),
        ("A fee of 2.9 % of the total including itself, plus 0.30: 100.30 / 0.971 is 103.296.",
            sale("EUR", &[10_000]).fee(PerOrder, 30, "2.9").grossed_up(), &[10_000], [10_330, 0, 10_330]),
        ("A fee of 5 % of the total including itself: 100.00 / 0.95 is 105.263.",
            sale("EUR", &[10_000]).fee(PerOrder, 0, "5").grossed_up(), &[10_000], [10_526, 0, 10_526]),
        ("A ticket fee is part of the ticket's price, and a free ticket has none.",
            sale("EUR", &[2_000, 0]).fee(PerTicket, 150, "0"), &[2_150, 0], [2_150, 0, 2_150]),
        ("2.5 % of 10.20 is 0.255, rounded up for each of three tickets.",
            sale("EUR", &[1_020; 3]).fee(PerTicket, 0, "2.5"), &[1_046; 3], [3_138, 0, 3_138]),
        ("2.5 % of 30.60 is 0.765, rounded up once for the order.",
            sale("EUR", &[1_020; 3]).fee(PerOrder, 0, "2.5"), &[1_020; 3], [3_137, 0, 3_137]),
        ("The ticket includes 7 % (1.31) and its fee 19 % (0.32).",
            sale("EUR", &[2_000]).tax_included("7").fee(PerTicket, 200, "0").fee_tax("19"), &[2_200], [2_037, 163, 2_200]),
        ("With net prices, the ticket gets 7 % added (1.40) and its fee 19 % (0.38).",
            sale("EUR", &[2_000]).tax_added("7").fee(PerTicket, 200, "0").fee_tax("19"), &[2_378], [2_200, 178, 2_378]),
        ("A 10 % fee is computed from the discounted price of 20.00.",
            sale("EUR", &[4_000]).code(off("50")).fee(PerTicket, 0, "10"), &[2_200], [2_200, 0, 2_200]),
        ("100 % off leaves the fee's fixed part to pay.",
            sale("EUR", &[4_000]).code(off("100")).fee(PerTicket, 150, "10"), &[150], [150, 0, 150]),
        ("A code that waives fees makes the order free.",
            sale("EUR", &[4_000]).code(off("100")).waiving_fees().fee(PerTicket, 150, "0").fee(PerOrder, 99, "0"), &[0], [0, 0, 0]),
        ("A till charges the first fee but not the online-only one.",
            sale("EUR", &[2_000]).fee(PerTicket, 100, "0").fee(PerOrder, 250, "0").online_only().kind(Counter), &[2_100], [2_100, 0, 2_100]),
        ("A comp has no price, fee or tax.",
            sale("EUR", &[2_000]).tax_added("19").fee(PerTicket, 100, "0").kind(Comp), &[0], [0, 0, 0]),
        ("3.3 % of 4,500 yen is 148.5, which rounds up.",
            sale("JPY", &[4_500]).fee(PerTicket, 0, "3.3"), &[4_649], [4_649, 0, 4_649]),
        ("2.5 % of 7.500 dinars is 0.1875, and the nearest payable fee is 0.190.",
            sale("JOD", &[7_500]).fee(PerTicket, 0, "2.5"), &[7_690], [7_690, 0, 7_690]),
        ("An add-on of 2.50 plus 19 % is displayed as 2.98, so three cost 8.94, of which 7.513 is net.",
            sale("EUR", &[1_000]).tax_added("19").add_on(250, 3), &[1_190], [1_751, 333, 2_084]),
        ("A donation of 5.00 is neither taxed nor part of the 10 % fee's base.",
            sale("EUR", &[1_190]).tax_included("19").fee(PerOrder, 0, "10").donation(500), &[1_190], [1_600, 209, 1_809]),
    ]);
}

#[test]
#[rustfmt::skip]
fn cancellations() {
    let examples: &[RefundExample] = &[
        ("The seller keeps one fee of 2.50 and 10 % of the tickets' 41.00. The other fee is refunded.",
            sale("EUR", &[1_800, 2_300]).fee(PerOrder, 250, "0").refund(Retained).fee(PerOrder, 250, "0").refund(Refunded), (Buyer, 90), &[(&[0, 1], 3_940)]),
        ("Each ticket returns 90 %. The order fee stays until the last ticket, and then returns 90 % too.",
            sale("EUR", &[1_800, 2_300]).fee(PerOrder, 500, "0"), (Buyer, 90), &[(&[0], 1_620), (&[1], 2_520)]),
        ("The seller's cancellation refunds even a retained fee.",
            sale("EUR", &[2_000]).fee(PerTicket, 150, "0").refund(Retained), (Seller, 50), &[(&[0], 2_150)]),
        ("The buyer gets the ticket with its tax, 23.80, but not its retained fee.",
            sale("EUR", &[2_000]).tax_added("19").fee(PerTicket, 150, "0").refund(Retained), (Buyer, 100), &[(&[0], 2_380)]),
        ("A group's ticket returns the 8.00 that it cost. The remaining two keep their discount.",
            sale("EUR", &[1_000; 3]).group(3, "20", 0), (Buyer, 100), &[(&[2], 800), (&[0, 1], 1_600)]),
        ("The policy halves the ticket and the add-ons, and the donation of 5.00 is refunded in full.",
            sale("EUR", &[2_000]).add_on(300, 2).donation(500), (Buyer, 50), &[(&[0], 1_800)]),
        ("80 % of 4,950 yen, the price with tax, is 3,960.",
            sale("JPY", &[4_500]).tax_added("10"), (Buyer, 80), &[(&[0], 3_960)]),
        ("75 % of 4.260 dinars is 3.195, which is rounded up to a payable 3.200.",
            sale("KWD", &[4_260]), (Buyer, 75), &[(&[0], 3_200)]),
    ];
    for (reason, sale, (party, percent), steps) in examples {
        let mut stage = sale.open(*percent);
        let order = sale.buy(&mut stage);
        for (tickets, refund) in *steps {
            assert_eq!(cancel(&mut stage, order, tickets, *party), Ok(*refund), "{reason}");
            stage.audit();
        }
    }
}
