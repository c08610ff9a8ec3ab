//! The actions that fill, order and pay baskets.

use marquee_ledger::box_office::till::Tender;
use marquee_ledger::box_office::till_basket::{BasketItem, BasketSale, BasketTransaction};
use marquee_ledger::checkout::basket::BasketRefusal;
use marquee_ledger::command::Holder;
use marquee_ledger::gift_cards::CardCredential;
use marquee_ledger::gift_cards::products::CardHoldRequest;
use marquee_ledger::ids::CardId;
use marquee_ledger::packages::PackageRefusal;
use marquee_ledger::{Command, HoldId, Outcome, Refusal, levels};

use super::model::{Basket, CARD_PRICE, Channel, GIFT_CARD, Line, Model, PASS, SEATS, VISIT_VALUE};
use crate::box_office::basket_till::{CASH, SERIES, seat, tickets};
use crate::checkout::baskets::{MINUTE_MS, PRICES, basket, by_transfer, performance, seat_request};
use crate::fixture::{capture_command, guest_buyer, secret_for};
use crate::packages;

/// The performances of the series, with their shares of its price.
const SHARES: [(usize, i64); 2] = [(0, 800), (2, 2_400)];

impl Model {
    pub(super) fn fill(&mut self) -> Option<()> {
        let mut lines = Vec::new();
        for item in self.choose_items() {
            let held = self.hold(&item[0]);
            assert_eq!(held.is_ok(), item.iter().all(|line| self.is_free(line)), "{item:?} {held:?}");
            lines.extend(
                item.into_iter().zip(held.unwrap_or_default()).map(|(line, hold)| Line { hold, ..line }),
            );
        }
        let holds: Vec<HoldId> = lines.iter().map(|line| line.hold).collect();
        assert_eq!(self.shop().join(&holds, false).is_err(), holds.is_empty());
        self.baskets.push(Basket { lines, ..Basket::default() });
        Some(())
    }

    pub(super) fn order(&mut self) -> Option<()> {
        let index = self.pick(|open| open.payer.is_none() && !open.lines.is_empty())?;
        let lines = self.baskets[index].lines.clone();
        let mut request = basket(&lines.iter().map(|line| line.hold).collect::<Vec<_>>());
        if let Some(lost) = lines.iter().find(|line| !line.is_live) {
            let refusal = BasketRefusal::Hold { hold: lost.hold, refusal: Box::new(Refusal::UnknownHold) };
            assert_eq!(self.shop().place(request), Err(Refusal::Basket(refusal)));
            self.baskets[index].lines.retain(|line| line.is_live);
            return self.reach("LineLost", true);
        }
        if let Some(position) = lines.windows(2).position(|pair| pair[0].is_in_series && pair[1].is_in_series)
        {
            let mut part = request.clone();
            part.holds.remove(position);
            assert_eq!(self.shop().place(part), Err(PackageRefusal::Incomplete.into()));
            self.reach("IncompleteSet", true);
        }
        let is_transfer = self.rng.u8(..3) == 0 && !lines.iter().any(Line::is_card);
        let (cards, expected) = self.choose_cards(lines);
        request.buyer = guest_buyer(&format!("buyer{index}"));
        request.cards = cards;
        request.expected_rest = expected.as_ref().map(|priced| priced.rest);
        let result = self.shop().place(if is_transfer { by_transfer(request) } else { request });
        let Some(mut ordered) = expected else { return self.expect_refused_card(&result.unwrap_err()) };
        let placed = result.unwrap_or_else(|refusal| panic!("{refusal:?} {ordered:?}"));
        assert_eq!(placed.total.amount, ordered.worth(), "{ordered:?}");
        ordered.lines.iter_mut().zip(placed.orders).for_each(|(line, order)| line.order = order);
        ordered.payer = Some(placed.first_order);
        ordered.channel = if is_transfer { Channel::Transfer } else { Channel::Gateway };
        let is_paid = ordered.rest == 0;
        self.baskets[index] = ordered;
        if is_paid {
            self.book(index);
        }
        self.reach("NothingDue", is_paid)
    }

    pub(super) fn sell_at_till(&mut self) -> Option<()> {
        let mut items = self.choose_items();
        items.retain(|item| item.iter().all(|line| self.is_free(line)));
        // A till's receipts for free tickets come last.
        items.sort_by_key(|item| item[0].price == 0);
        items.first()?;
        let (cards, expected) = self.choose_cards(items.concat());
        let sale = BasketSale {
            items: items.iter().map(|item| till_item(&item[0])).collect(),
            cards,
            ..BasketSale::default()
        };
        let tender = if self.rng.bool() { CASH } else { Tender::Card };
        let result = self.till.till_transaction(BasketTransaction::Sale(sale), tender);
        let Some(mut sold) = expected else { return self.expect_refused_card(&result.unwrap_err()) };
        let slip = result.unwrap();
        self.till.approve_all();
        assert_eq!((slip.amount, slip.by_cards), (sold.rest, sold.worth() - sold.rest), "{sold:?}");
        sold.lines.iter_mut().zip(&slip.orders).for_each(|(line, order)| line.order = *order);
        self.baskets.push(Basket { payer: Some(slip.orders[0]), channel: Channel::Till, ..sold });
        self.book(self.baskets.len() - 1);
        self.reach("CardsAtTill", slip.by_cards > 0)
    }

    pub(super) fn pay(&mut self) -> Option<()> {
        let index = self.pick(Basket::awaits_payment)?;
        let unpaid = self.baskets[index].clone();
        let is_late = unpaid.lines.iter().any(|line| !line.is_live);
        let has_seats = unpaid.lines.iter().all(|line| line.is_live || self.is_free(line));
        let has_balances = self.can_debit(&unpaid);
        if unpaid.channel == Channel::Transfer {
            let order = self.rng.choice(&unpaid.lines)?.order;
            self.shop().record_transfer(order, None);
            self.reach("TransferLate", is_late);
        } else {
            // Gateways report a capture more than once.
            self.shop().0.apply_command(capture_command(unpaid.payer?, unpaid.rest)).unwrap();
            self.shop().apply(capture_command(unpaid.payer?, unpaid.rest)).unwrap();
        }
        if has_seats && has_balances {
            self.book(index);
            return self.reach("BookedLate", is_late);
        }
        self.baskets[index] = Basket { is_paid: true, refunded: unpaid.rest, parts: Vec::new(), ..unpaid };
        self.baskets[index].set_live(false);
        self.reach(if has_seats { "BalanceGone" } else { "SeatsGone" }, true)
    }

    /// Declines a card, which keeps the seats, or withdraws a bank transfer, which frees them.
    pub(super) fn abandon_payment(&mut self) -> Option<()> {
        let index = self.pick(Basket::awaits_payment)?;
        if self.baskets[index].channel == Channel::Transfer {
            let order = self.baskets[index].lines.last().filter(|line| line.is_live)?.order;
            assert_eq!(self.shop().cancel(order), 0);
            self.baskets[index].set_live(false);
            return self.reach("Withdrawn", true);
        }
        let payer = self.baskets[index].payer.take()?;
        self.shop().decline(payer);
        self.reach("Declined", true)
    }

    pub(super) fn expire(&mut self) -> Option<()> {
        self.shop().wait(30 * MINUTE_MS);
        for expired in
            self.baskets.iter_mut().filter(|open| !open.is_paid && open.channel == Channel::Gateway)
        {
            expired.set_live(false);
        }
        Some(())
    }

    /// Returns the lines of a few items. Only the series has more than one.
    fn choose_items(&mut self) -> Vec<Vec<Line>> {
        let mut items: Vec<Vec<Line>> = Vec::new();
        let has_series =
            self.rng.u8(..3) == 0 && SHARES.iter().all(|share| !self.canceled.contains(&share.0));
        if has_series {
            let seat = self.rng.u32(..SEATS);
            items.push(
                SHARES
                    .map(|(index, share)| Line { is_in_series: true, ..Line::new(index, seat, share) })
                    .to_vec(),
            );
        }
        for (index, price) in PRICES.into_iter().enumerate() {
            if !has_series || SHARES.iter().all(|share| share.0 != index) {
                items.push(vec![Line::new(index, self.rng.u32(..SEATS), price)]);
            }
        }
        items.push(vec![Line::new(self.rng.usize(GIFT_CARD..=PASS), 0, CARD_PRICE)]);
        self.rng.shuffle(&mut items);
        items.truncate(self.rng.usize(1..=4));
        items
    }

    fn hold(&mut self, line: &Line) -> Result<Vec<HoldId>, Refusal> {
        if line.is_in_series {
            return self.shop().hold_set(SERIES, packages::request(&[line.performance], &[line.seat]));
        }
        if !line.is_card() {
            return Ok(vec![self.shop().hold(seat_request(line.performance, line.seat))?]);
        }
        let mut request =
            CardHoldRequest::new(performance(line.performance), Holder::Guest(1), secret_for("ann"));
        request.amount = Some(CARD_PRICE);
        let outcome = self.shop().submit(&Command::HoldCards(Box::new(request)))?;
        let Outcome::Held(held) = outcome else { panic!("{outcome:?}") };
        Ok(vec![held.hold])
    }

    /// Returns the codes of up to three cards, and the basket that the buyer expects, unless a card must be refused.
    fn choose_cards(&mut self, lines: Vec<Line>) -> (Vec<CardCredential>, Option<Basket>) {
        let mut entered: Vec<usize> = (0..self.cards.len()).collect();
        if self.rng.u8(..5) > 0 {
            entered.retain(|card| self.is_active(*card));
        }
        self.rng.shuffle(&mut entered);
        entered.truncate(self.rng.usize(..=3));
        let codes =
            entered.iter().map(|card| self.state(*card).card.code().unwrap().credential("")).collect();
        (codes, self.price(lines, &entered))
    }

    fn price(&self, mut lines: Vec<Line>, entered: &[usize]) -> Option<Basket> {
        let mut fees = [100, 0];
        if self.ledger().level < levels::WHOLE_PURCHASES {
            fees[1] = lines.iter().filter(|line| !line.is_card()).map(|line| line.price).sum::<i64>() / 10;
        } else {
            lines.iter_mut().filter(|line| line.performance == 1).for_each(|line| line.fee = line.price / 10);
        }
        let fee = lines.iter().filter_map(|line| fees.get(line.performance).copied()).max().unwrap_or(0);
        lines.iter_mut().for_each(|line| line.pass = None);
        for &card in entered {
            let is_pass = self.cards[card].is_pass;
            let accepts = |line: &Line| !(line.is_card() || (is_pass && line.is_in_series));
            if !self.is_active(card) || !lines.iter().any(accepts) {
                return None;
            }
            let mut open: Vec<&mut Line> = lines
                .iter_mut()
                .filter(|line| is_pass && accepts(line) && line.price > 0 && line.pass.is_none())
                .collect();
            if !open.is_empty() && open.iter().all(|line| self.has_visited(card, line.performance)) {
                return None;
            }
            open.retain(|line| !self.has_visited(card, line.performance));
            open.into_iter()
                .take((self.available(card) / VISIT_VALUE) as usize)
                .for_each(|line| line.pass = Some(card));
        }
        let mut payable = fee + lines.iter().filter(|line| !line.is_card()).map(Line::money).sum::<i64>();
        let mut parts = Vec::new();
        for &card in entered.iter().filter(|card| !self.cards[**card].is_pass) {
            let part = payable.min(self.available(card));
            payable -= part;
            parts.extend((part > 0).then_some((card, part)));
        }
        let rest = payable + lines.iter().filter(|line| line.is_card()).map(Line::money).sum::<i64>();
        Some(Basket { lines, fee, parts, rest, ..Basket::default() })
    }

    fn can_debit(&self, unpaid: &Basket) -> bool {
        if unpaid.channel == Channel::Transfer {
            // The cards got their parts back if the transfer has ended.
            return unpaid.claims_cards() || !unpaid.uses_cards();
        }
        (0..self.cards.len()).filter(|card| unpaid.taken_from(*card) > 0).all(|card| {
            let has_room = self.available(card) >= unpaid.taken_from(card)
                && !unpaid.visits(card).iter().any(|index| self.has_visited(card, *index));
            self.is_valid(card) && (unpaid.claims_cards() || has_room)
        })
    }

    fn book(&mut self, index: usize) {
        self.baskets[index].is_paid = true;
        self.baskets[index].set_live(true);
        let Basket { lines, parts, .. } = self.baskets[index].clone();
        for line in lines.iter().filter(|line| line.is_card()) {
            self.add_card(
                CardId::sold_as(line.order.ticket(0)),
                CARD_PRICE,
                line.performance == PASS,
                Some(index),
            );
        }
        self.reach("SeveralCards", parts.len() > 1);
        self.reach("SeriesByGiftCard", !parts.is_empty() && lines.iter().any(|line| line.is_in_series));
    }

    fn expect_refused_card(&mut self, refusal: &Refusal) -> Option<()> {
        assert!(matches!(refusal, Refusal::Card { .. }), "{refusal:?}");
        self.reach("CardRefused", true)
    }
}

fn till_item(line: &Line) -> BasketItem {
    if line.is_in_series {
        BasketItem::Package(SERIES, None, vec![(performance(line.performance), seat(line.seat))])
    } else if line.is_card() {
        BasketItem::Card(performance(line.performance), Some(CARD_PRICE), None)
    } else {
        tickets(&[line.performance], line.seat).remove(0)
    }
}
