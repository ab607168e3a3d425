package dev.sluice.config.read.vrrp;

import dev.sluice.config.model.vrrp.GarpGroup;
import dev.sluice.config.read.address.InterfaceNames;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** {@code garp_group} while it is read, and its table. */
public final class GarpGroupBuilder extends BlockValues {
  static final Block<GarpGroupBuilder> TABLE = Block.named("garp_group");

  static final Setting<Duration> GARP_INTERVAL =
      TABLE
          .value("garp_interval", Types.seconds())
          .byDefault(Duration.ZERO)
          .meaning("Seconds between two packets of gratuitous ARP.");

  static final Setting<Duration> GNA_INTERVAL =
      TABLE
          .value("gna_interval", Types.seconds())
          .byDefault(Duration.ZERO)
          .meaning("Seconds between two neighbour advertisements.");

  static {
    TABLE
        .action("interface", Types.text("INTERFACE"), (b, v, a) -> add(b, a.words().get(1), a))
        .meaning("The interface that is limited.");
    TABLE
        .lines(
            "interfaces", "INTERFACE", (b, args) -> args.rest().forEach(word -> add(b, word, args)))
        .meaning("Interfaces that share the limit.");
  }

  /** The interfaces of all groups. */
  private final Set<String> taken;

  final List<String> interfaces = new ArrayList<>();

  GarpGroupBuilder(Set<String> taken, TextSpan at) {
    super(null, at);
    this.taken = taken;
  }

  public GarpGroup build() {
    return new GarpGroup(get(GARP_INTERVAL), get(GNA_INTERVAL), interfaces);
  }

  private static void add(GarpGroupBuilder b, Word word, Args args) {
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
    InterfaceNames.check(args.context(), word);
    b.interfaces.add(word.text());
  }
}
