//! Best-available seat selection. Rows are listed from best to worst.

use super::script::run_transcript;

#[test]
fn prefers_the_center_of_the_best_row() {
    run_transcript(
        "
        > hall ....... .......
        > sale
        > best ann 3
        h1 keeps 2,3,4 for 3000 until 600
        > best bob 2
        h2 keeps 0,1 for 2000 until 600
        > best cid 2
        h3 keeps 5,6 for 2000 until 600
        > best dan 2
        h4 keeps 9,10 for 2000 until 600
        > map
        hhhhhhh ..hh...
        ",
    );
}

#[test]
fn avoids_orphan_seats_where_possible() {
    // The center of the first row would leave an orphan on each side, so the window shifts to the row's
    // start.
    run_transcript(
        "
        > hall .... ......
        > sale
        > best ann 2
        h1 keeps 0,1 for 2000 until 600
        > best bob 3
        h2 keeps 4,5,6 for 3000 until 600
        > best cid 2
        h3 keeps 2,3 for 2000 until 600
        > map
        hhhh hhh...
        ",
    );
}

#[test]
fn prefers_a_worse_row_to_an_orphan() {
    run_transcript(
        "
        > hall ... .....
        > sale
        > best ann 2
        h1 keeps 3,4 for 2000 until 600
        > best bob 1
        h2 keeps 0 for 1000 until 600
        > map
        h.. hh...
        ",
    );
}

#[test]
fn accepts_an_orphan_if_there_is_no_alternative() {
    run_transcript(
        "
        > hall ... ...
        > sale
        > best ann 2
        h1 keeps 0,1 for 2000 until 600
        > best bob 2
        h2 keeps 3,4 for 2000 until 600
        > best cid 2
        refused 42: 2 adjacent seats are not available
        > best dan 1
        h3 keeps 2 for 1000 until 600
        > map
        hhh hh.
        ",
    );
}

#[test]
fn party_is_never_split_by_an_aisle() {
    run_transcript(
        "
        > hall ..|...|..
        > sale
        > best ann 4
        refused 42: 4 adjacent seats are not available
        > best bob 3
        h1 keeps 2,3,4 for 3000 until 600
        > best cid 2
        h2 keeps 0,1 for 2000 until 600
        > map
        hh|hhh|..
        ",
    );
}

#[test]
fn wheelchair_spaces_are_offered_only_on_request() {
    run_transcript(
        "
        > hall @c..c@ ....
        > sale
        > best ann 2
        h1 keeps 2,3 for 2000 until 600
        > best bob 4
        h2 keeps 6,7,8,9 for 4000 until 600
        > best cid 1
        refused 42: 1 adjacent seats are not available
        > best dan 2 accessible
        h3 keeps 0,1 for 2000 until 600
        > best eve 1 accessible
        h4 keeps 5 for 1000 until 600
        > best fay 1 accessible
        refused 42: 1 adjacent seats are not available
        > map
        hhhh.h hhhh
        ",
    );
}

#[test]
fn accessible_party_gets_one_wheelchair_space_and_companion_seats() {
    run_transcript(
        "
        > hall .@@c..
        > sale
        > best ann 2 accessible
        h1 keeps 2,3 for 2000 until 600
        > best bob 2 accessible
        h2 keeps 0,1 for 2000 until 600
        ",
    );
}

#[test]
fn respects_section_category_and_concession_filters() {
    run_transcript(
        "
        > hall ,,,,.. / ......
        > sale
        > best ann 2 section=1
        h1 keeps 8,9 for 2000 until 600
        > best bob 2 category=0
        h2 keeps 4,5 for 2000 until 600
        > best cid 1 children=1
        h3 keeps 6,7c for 1500 until 600
        > best dan 1 category=1 children=1
        refused 35: there is no price for this category and concession
        > best eve 2 category=1
        h4 keeps 2,3 for 4000 until 600
        > best fay 2 section=2
        refused 34: there is no section 2 in this hall
        > map
        ..hhhh hhhh..
        ",
    );
}

#[test]
fn quantity_is_validated() {
    run_transcript(
        "
        > hall ....
        > sale
        > best ann 0
        refused 30: choose at least one seat, and no seat twice
        > best ann 101
        refused 31: at most 100 seats can be selected at once
        > best ann 5
        refused 42: 5 adjacent seats are not available
        ",
    );
}

#[test]
fn focal_point_prefers_the_middle_of_the_next_row_to_the_end_of_the_best() {
    run_transcript(
        "
        > hall ......... ......... ....*....
        > sale
        > best ann 3
        h1 keeps 21,22,23 for 3000 until 600
        > best bob 3
        h2 keeps 12,13,14 for 3000 until 600
        > release h1 ann
        > best cid 3
        h3 keeps 21,22,23 for 3000 until 600
        ",
    );
}

#[test]
fn restricted_view_seats_are_offered_last() {
    run_transcript(
        "
        > hall ... xxx .*.
        > sale
        > best ann 3
        h1 keeps 6,7,8 for 3000 until 600
        > best bob 3
        h2 keeps 0,1,2 for 3000 until 600
        > best cid 3
        h3 keeps 3,4,5 for 3000 until 600
        ",
    );
}
