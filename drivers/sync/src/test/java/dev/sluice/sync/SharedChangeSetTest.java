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

class SharedChangeSetTest {
  private static final Item DRAIN =
      new Item(Item.ANY, "192.0.2.10:80/tcp", "192.0.2.21:80", Aspect.ADMIN);

  private static SharedChangeSet with(
      SharedChangeSet set, Item item, @Nullable String value, long origin, long millis) {
    return set.with(Collections.singletonMap(item, value), "ann", origin, millis);
  }

  @Test
  void aChangeWinsOverThoseThatItKnewAndAllEndWithTheSameSet() {
    List<Item> items =
        List.of(
            DRAIN,
            DRAIN.withService(Item.ANY),
            DRAIN.withSite("north"),
            DRAIN.withService("fwmark 7"));
    for (int seed = 0; seed < 300; seed++) {
      var random = new Random(seed);
      SharedChangeSet[] sets = {
        SharedChangeSet.EMPTY, SharedChangeSet.EMPTY, SharedChangeSet.EMPTY
      };
      for (int step = 0; step < 30; step++) {
        int one = random.nextInt(3);
        SharedChangeSet before = sets[one];
        if (random.nextBoolean()) {
          sets[one] = before.merged(sets[random.nextInt(3)].all());
          continue;
        }
        Item item = items.get(random.nextInt(items.size()));
        String value = random.nextBoolean() ? null : "v" + step;
        sets[one] = with(before, item, value, one + 1, random.nextInt(20));
        assertThat(sets[one].effectiveChange(item))
            .extracting(SharedChange::value)
            .isEqualTo(value);
        assertThat(before.merged(sets[one].all())).isEqualTo(sets[one]);
        assertThat(sets[one].merged(before.all())).isSameAs(sets[one]);
        assertThat(before.conflicts(sets[one])).isEmpty();
      }
      assertThat(sets[0].merged(sets[1].all()).merged(sets[2].all()))
          .isEqualTo(sets[2].merged(sets[1].merged(sets[0].all()).all()));
    }
  }

  @Test
  void theLastResortThatAnOlderReleaseDroppedComesBack() {
    SharedChangeSet older = drainedWith(new SharedChange.Terms("", 1, false, false));
    SharedChangeSet newer = drainedWith(new SharedChange.Terms("", 1, false, true));

    assertThat(older.merged(newer.all())).isEqualTo(newer);
    assertThat(newer.merged(older.all())).isEqualTo(newer);
  }

  private static SharedChangeSet drainedWith(SharedChange.Terms terms) {
    return SharedChangeSet.EMPTY.with(Map.of(DRAIN, "drain"), Map.of(DRAIN, terms), "ann", 1, 100);
  }

  @Test
  void ofTwoConcurrentChangesTheLaterWinsAndTheLoserIsKnown() {
    SharedChangeSet common = with(SharedChangeSet.EMPTY, DRAIN, "drain", 1, 100);
    SharedChangeSet early = with(common, DRAIN, null, 1, 200);
    SharedChangeSet late = with(common, DRAIN.withService(Item.ANY), "maintenance", 2, 300);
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
    IntStream.range(0, SharedChangeSet.MAX_TOMBSTONES)
        .forEach(i -> ended.put(DRAIN.withService("fwmark " + i), null));
    SharedChangeSet old =
        with(
            with(SharedChangeSet.EMPTY, DRAIN, "drain", 1, 1),
            DRAIN.withService("old"),
            null,
            1,
            2);
    SharedChangeSet full = old.with(ended, "ann", 1, 3);
    assertThat(full.all().size()).isEqualTo(SharedChangeSet.MAX_TOMBSTONES + 1);
    assertThat(full.effectiveChange(DRAIN)).isNotNull();
    assertThat(full.effectiveChange(DRAIN.withService("old"))).isNull();
    assertThat(full.merged(old.all()).equals(full)).isTrue();
  }

  private static Item block(int number) {
    return new Item(Item.ANY, Item.ANY, "2001:db8:" + number + "::/48", Aspect.BLOCK);
  }

  @Test
  void endedBlocksGoAfterADayButForAFew() {
    long day = 86_400_000;
    Map<Item, @Nullable String> ended = new LinkedHashMap<>();
    IntStream.range(0, 3 * SharedChangeSet.MIN_KEPT_ENDED_BLOCKS)
        .forEach(i -> ended.put(block(i), i % 2 == 0 ? null : "5000"));
    SharedChangeSet first =
        with(with(SharedChangeSet.EMPTY, DRAIN, null, 1, 1), block(-1), "forever", 1, 1);
    SharedChangeSet many = with(first.with(ended, "ann", 1, 2), block(-2), "" + 9 * day, 1, day);
    assertThat(many.all()).hasSize(ended.size() + 3);

    SharedChangeSet later = with(many, block(-3), "forever", 1, 2 * day);
    assertThat(later.all()).hasSize(SharedChangeSet.MIN_KEPT_ENDED_BLOCKS + 4);
    assertThat(later.byItem()).containsKeys(DRAIN, block(-1), block(-2), block(-3));
    assertThat(later.merged(many.all())).isSameAs(later);
    assertThat(many.merged(later.all()).equals(later)).isTrue();
  }
}
