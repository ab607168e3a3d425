package dev.sluice.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ChangeSetTest {
  private static final Item DRAIN =
      new Item(Item.ANY, "192.0.2.10:80/tcp", "192.0.2.21:80", Aspect.ADMIN);

  private static ChangeSet with(
      ChangeSet set, Item item, @Nullable String value, long origin, long millis) {
    return set.with(Collections.singletonMap(item, value), "ann", origin, millis);
  }

  @Test
  void aChangeWinsOverThoseThatItKnewAndAllEndWithTheSameSet() {
    List<Item> items = List.of(DRAIN, DRAIN.in(Item.ANY), DRAIN.at("north"), DRAIN.in("fwmark 7"));
    for (int seed = 0; seed < 300; seed++) {
      var random = new Random(seed);
      ChangeSet[] sets = {ChangeSet.EMPTY, ChangeSet.EMPTY, ChangeSet.EMPTY};
      for (int step = 0; step < 30; step++) {
        int one = random.nextInt(3);
        ChangeSet before = sets[one];
        if (random.nextBoolean()) {
          sets[one] = before.merged(sets[random.nextInt(3)].all());
          continue;
        }
        Item item = items.get(random.nextInt(items.size()));
        String value = random.nextBoolean() ? null : "v" + step;
        sets[one] = with(before, item, value, one + 1, random.nextInt(20));
        assertThat(sets[one].decisive(item)).extracting(SharedChange::value).isEqualTo(value);
        assertThat(before.merged(sets[one].all())).isEqualTo(sets[one]);
        assertThat(sets[one].merged(before.all())).isSameAs(sets[one]);
        assertThat(before.conflicts(sets[one])).isEmpty();
      }
      assertThat(sets[0].merged(sets[1].all()).merged(sets[2].all()))
          .isEqualTo(sets[2].merged(sets[1].merged(sets[0].all()).all()));
    }
  }

  @Test
  void ofTwoConcurrentChangesTheLaterWinsAndTheLoserIsKnown() {
    ChangeSet common = with(ChangeSet.EMPTY, DRAIN, "drain", 1, 100);
    ChangeSet early = with(common, DRAIN, null, 1, 200);
    ChangeSet late = with(common, DRAIN.in(Item.ANY), "maintenance", 2, 300);
    assertThat(early.conflicts(early.merged(late.all())))
        .singleElement()
        .satisfies(conflict -> {
          assertThat(conflict.loser().value()).isNull();
          assertThat(conflict.winner().value()).isEqualTo("maintenance");
        });
    assertThat(early.conflicts(early.merged(with(common, DRAIN, null, 2, 300).all())))
        .as("the same change on both")
        .isEmpty();
  }

  @Test
  void onlyTheOldestTombstonesAreDropped() {
    Map<Item, @Nullable String> ended = new LinkedHashMap<>();
    IntStream.range(0, ChangeSet.MAX_TOMBSTONES)
        .forEach(i -> ended.put(DRAIN.in("fwmark " + i), null));
    ChangeSet old = with(with(ChangeSet.EMPTY, DRAIN, "drain", 1, 1), DRAIN.in("old"), null, 1, 2);
    ChangeSet full = old.with(ended, "ann", 1, 3);
    assertThat(full.all().size()).isEqualTo(ChangeSet.MAX_TOMBSTONES + 1);
    assertThat(full.decisive(DRAIN)).isNotNull();
    assertThat(full.decisive(DRAIN.in("old"))).isNull();
    assertThat(full.merged(old.all()).equals(full)).isTrue();
  }

  private static Item block(int number) {
    return new Item(Item.ANY, Item.ANY, "2001:db8:" + number + "::/48", Aspect.BLOCK);
  }

  @Test
  void endedBlocksGoAfterADayButForAFew() {
    long day = 86_400_000;
    Map<Item, @Nullable String> ended = new LinkedHashMap<>();
    IntStream.range(0, 3 * ChangeSet.FEW_ENDED_BLOCKS)
        .forEach(i -> ended.put(block(i), i % 2 == 0 ? null : "5000"));
    ChangeSet first = with(with(ChangeSet.EMPTY, DRAIN, null, 1, 1), block(-1), "forever", 1, 1);
    ChangeSet many = with(first.with(ended, "ann", 1, 2), block(-2), "" + 9 * day, 1, day);
    assertThat(many.all()).hasSize(ended.size() + 3);

    ChangeSet later = with(many, block(-3), "forever", 1, 2 * day);
    assertThat(later.all()).hasSize(ChangeSet.FEW_ENDED_BLOCKS + 4);
    assertThat(later.byItem()).containsKeys(DRAIN, block(-1), block(-2), block(-3));
    assertThat(later.merged(many.all())).isSameAs(later);
    assertThat(many.merged(later.all()).equals(later)).isTrue();
  }
}
