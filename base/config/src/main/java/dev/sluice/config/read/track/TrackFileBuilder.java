package dev.sluice.config.read.track;

import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;

/** {@code track_file} while it is read, and its table. */
public final class TrackFileBuilder extends TrackerBuilder {
  static final Block<TrackFileBuilder> TABLE = Block.named("track_file");

  static final Setting<String> NUMBER_FILE =
      TABLE
          .value("file", Types.text("PATH"))
          .absentIsError()
          .meaning("The file that holds the number. Required.");

  private static final Setting<Types.Weight> WEIGHT =
      TABLE
          .value("weight", Types.weight(254))
          .byDefault(new Types.Weight(1, false))
          .meaning("Multiplier for the number; with 0, any number other than 0 is a failure.");

  private static final Setting<Initial> INIT_FILE =
      TABLE
          .value("init_file", Types.flag(), (b, _, args) -> b.initial(args))
          .meaning("[VALUE] [overwrite]: the file is created at the start.");

  private record Initial(int value, boolean overwrite) {}

  TrackFileBuilder(String name, TextSpan at) {
    super(null, name, at);
  }

  @Override
  Types.Weight weight() {
    return get(WEIGHT);
  }

  public TrackFile build() {
    Initial initial = find(INIT_FILE);
    return new TrackFile(
        name,
        get(NUMBER_FILE),
        weight().value(),
        weight().reverse(),
        initial == null ? null : initial.value(),
        overwrites());
  }

  private boolean overwrites() {
    return has(INIT_FILE) && get(INIT_FILE).overwrite();
  }

  private Initial initial(Args args) {
    int value = 0;
    boolean overwrite = overwrites();
    Word word;
    while ((word = args.poll()) != null) {
      if (word.text().equals("overwrite")) {
        overwrite = true;
      } else if (word.text().matches("-?\\d{1,9}")) {
        value = Integer.parseInt(word.text());
      } else {
        args.invalid(
            word,
            "unknown-option",
            "init_file does not know '" + word.text() + "'",
            "[VALUE] [overwrite]");
      }
    }
    return new Initial(value, overwrite);
  }
}
