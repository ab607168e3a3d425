package dev.sluice.director.handover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.handover.SuccessorShortcoming.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The rules decide as docs/architecture.md#the-comparison says, cell by cell. */
class VipMovePolicyTest {

  private static VipMoveBlockers against(VipMovePolicy rule, Kind kind, Kind... gains) {
    return rule.blockers(
        new DirectorComparison(List.of(new SuccessorShortcoming(kind, "")), Set.of(gains)));
  }

  private static boolean allows(VipMovePolicy rule, Kind... gains) {
    return rule.allows(new DirectorComparison(List.of(), Set.of(gains)));
  }

  private static String cell(Predicate<Kind> which) {
    return Stream.of(Kind.values())
        .filter(which)
        .map(kind -> " `" + kind + "`")
        .collect(Collectors.joining(",", "", " |"))
        .replace("`FORWARDING`, `SERVICE`, `QUORUM`", "a service");
  }

  @ParameterizedTest
  @EnumSource
  void thePageHasTheRow(VipMovePolicy rule) throws IOException {
    String root = System.getProperty("sluice.root");
    Assumptions.assumeTrue(root != null, "sluice.root is not set");
    Predicate<Kind> stops = kind -> !against(rule, kind, Kind.QUORUM).stops().isEmpty();
    String cells =
        cell(stops)
            + cell(stops.negate().and(kind -> !against(rule, kind).stops().isEmpty()))
            + cell(kind -> !against(rule, kind).delays().isEmpty())
            + cell(kind -> !allows(rule) && allows(rule, kind));

    assertThat(Files.readAllLines(Path.of(root, "docs/architecture.md")))
        .filteredOn(line -> line.startsWith("| `" + rule + "`"))
        .singleElement()
        .asString()
        .endsWith(" |" + cells);
  }
}
