package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.vrrp.GarpGroup;
import dev.sluice.config.read.address.InterfaceNameValidator;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Declares the keywords of a {@code garp_group} block, collects their values, and builds the {@link
 * GarpGroup} model. The interfaces of a group share one rate limit for gratuitous ARP and neighbor
 * advertisements.
 */
public final class GarpGroupBuilder extends BlockValues {
  static final KeywordTable<GarpGroupBuilder> TABLE = KeywordTable.named("garp_group");

  static final Setting<Duration> GARP_INTERVAL =
      TABLE
          .value("garp_interval", ValueTypes.seconds())
          .byDefault(Duration.ZERO)
          .meaning("Seconds between two packets of gratuitous ARP.");

  static final Setting<Duration> GNA_INTERVAL =
      TABLE
          .value("gna_interval", ValueTypes.seconds())
          .byDefault(Duration.ZERO)
          .meaning("Seconds between two neighbour advertisements.");

  static {
    TABLE
        .action(
            "interface", ValueTypes.text("INTERFACE"), (b, v, a) -> add(b, a.tokens().get(1), a))
        .meaning("The interface that is limited.");
    TABLE
        .lines(
            "interfaces",
            "INTERFACE",
            (b, args) -> args.takeRemaining().forEach(word -> add(b, word, args)))
        .meaning("Interfaces that share the limit.");
  }

  /** The interfaces that any group has claimed so far. All builders of a load share this set. */
  private final Set<String> taken;

  final List<String> interfaces = new ArrayList<>();

  GarpGroupBuilder(Set<String> taken, TextSpan at) {
    super(null, at);
    this.taken = taken;
  }

  public GarpGroup build() {
    return new GarpGroup(get(GARP_INTERVAL), get(GNA_INTERVAL), interfaces);
  }

  private static void add(GarpGroupBuilder b, ConfigToken word, LineArguments args) {
    if (!b.taken.add(word.text())) {
      args.diagnostics()
          .error(
              word.at(),
              "duplicate",
              "interface " + word.text() + " already is in a garp_group",
              "it is ignored",
              "");
      return;
    }
    InterfaceNameValidator.check(args.context(), word);
    b.interfaces.add(word.text());
  }
}
