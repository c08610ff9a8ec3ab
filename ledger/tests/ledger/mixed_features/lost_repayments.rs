//! Bank transfers that repaid a chargeback and that a rollback lost. The operator records them again.

use marquee_ledger::OrderId;

use super::books::OrderBooks;
use super::oracle::Invariant;
use super::policy::{Agreed, ChainHistory, Intent, Step};
use super::steps::gateway::{ItemKind, Stage};
use super::steps::staff::bank_payment;
use super::transactions::final_level;
use super::world::{Method, World};
use super::{Action, selected_seeds, take_steps};

impl World {
    /// Finds and records the lost repayments. `bank_statement` has the transfers for each purchase.
    pub(super) fn compare_bank_statement(&mut self, bank_statement: &[i64]) {
        for (purchase, received) in self.purchases.iter().zip(bank_statement) {
            if purchase.method == Method::Web && *received > purchase.transferred_in {
                *self.recovery.lost_repayments.entry(purchase.first_order).or_default() +=
                    received - purchase.transferred_in;
            }
        }
        self.record_lost_repayments();
    }

    /// Records the repayments whose purchase the ledger has by now. This completes a step of that purchase's recovery.
    pub(super) fn record_lost_repayments(&mut self) {
        for (first, amount) in self.recovery.lost_repayments.clone() {
            let payer = self.purchases.iter().enumerate().position(|(index, purchase)| {
                (purchase.first_order, purchase.method) == (first, Method::Web)
                    && purchase.is_captured()
                    && (self.recovery.are_sales_paused || self.recovered_refunds(index) > 0)
            });
            if let Some(index) = payer {
                self.recovery.lost_repayments.remove(&first);
                self.submit_as(Intent::Repays(amount), bank_payment(self.purchases[index].id, amount))
                    .unwrap();
                self.purchases[index].transferred_in += amount;
            }
            let recovered = self.books.chains.get(&first).copied().unwrap_or_default().recovered;
            let holds = recovered.reductions <= self.recovery_limits(first).reductions;
            self.require(holds, Invariant::RecoveryInventsNothing, &(first, recovered));
        }
    }

    /// Returns whether the seller agreed to the `recovered` amounts. If the step ends with
    /// [`Self::record_lost_repayments`], that function checks the reductions against the same limit.
    pub(super) fn is_recovery_agreed(&self, first: OrderId, recovered: Agreed) -> bool {
        let agreed = self.recovery_limits(first);
        recovered.fees <= agreed.fees
            && (self.recovery.lost_repayments.contains_key(&first)
                || recovered.reductions <= agreed.reductions)
    }

    /// A repayment pays open balances, then restores the prices that lost refunds lowered. The rest is owed back.
    pub(super) fn is_exact_repayment(
        &mut self,
        chain: &[&OrderBooks],
        step: &Step,
        amount: i64,
        history: &mut ChainHistory,
    ) -> bool {
        let mut unpaid = 0;
        let mut unassigned = 0;
        let mut recovered = 0;
        for OrderBooks { order, balances, lines, .. } in chain {
            unpaid += balances.receivable + balances.charged_back + balances.bad_debt;
            unassigned += lines.iter().map(|line| line.unassigned).sum::<i64>();
            recovered += self.recovered_refunds(self.index_of(order.id));
        }
        let excess = (amount - unpaid).max(0);
        let restored = excess.min(unassigned).min(recovered);
        history.reduced -= restored.min(history.reduced);
        history.recovered.reductions -=
            (restored - step.balances.bad_debt).min(history.recovered.reductions.max(0));
        self.reached.extend((restored > 0).then_some("RepaymentRestoredPrices"));
        step.ended.is_empty()
            && [step.sold, step.money, step.on_sold + step.on_reversed, step.balances.owed]
                == [0, amount, restored, excess - restored]
    }

    fn recovered_refunds(&self, index: usize) -> i64 {
        self.sum_items(index, |item| (item.kind, item.delivered) == (ItemKind::LostRefund, Some(Stage::Paid)))
    }
}

/// The general sequences rarely lose an order with its chargeback, the repayment, and the refund after a late win.
#[test]
fn sequences_that_lose_an_order_with_its_repayment_keep_its_prices() {
    let stages: [&[(u32, Action)]; 6] = [
        &[
            (3, World::buy_online),
            (2, World::start_exchange),
            (4, World::check_out),
            (4, World::deliver_message),
        ],
        &[(8, World::scan_ticket), (1, World::cancel_as_buyer), (1, World::refund_as_goodwill)],
        &[(1, World::open_dispute), (1, World::deliver_message)],
        &[(1, World::settle_chargeback)],
        &[(4, World::win_dispute_late), (1, World::cancel_as_seller), (1, World::issue_document)],
        &[(1, World::answer_refund_request)],
    ];
    let mut has_restored = false;
    for seed in selected_seeds() {
        let mut world = World::new(seed, final_level(seed), true);
        world.seize_allotment();
        world.take_backup().unwrap();
        for actions in stages {
            take_steps(&mut world, &[actions], 0..10);
            world.decide_disputes();
            while world.deliver_message().is_some() {}
        }
        world.roll_back().unwrap();
        while world.continue_recovery().is_some() {}
        world.deliver_everything();
        world.check_final_state();
        world.check_records();
        assert!(world.violations.is_empty(), "{:#?}", world.violations);
        has_restored |= world.reached.contains("RepaymentRestoredPrices");
    }
    assert!(has_restored || selected_seeds().count() == 1);
}
