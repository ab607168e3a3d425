package dev.sluice.config.read.track;

import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;

/**
 * Declares the keywords of a top-level {@code track_file} block, collects their values, and builds
 * the {@link TrackFile} model. The file contains a number that changes a VRRP instance's priority
 * or a real server's weight.
 */
public final class TrackFileBuilder extends TrackerBuilder {
  static final KeywordTable<TrackFileBuilder> TABLE = KeywordTable.named("track_file");

  static final Setting<String> NUMBER_FILE =
      TABLE
          .value("file", ValueTypes.text("PATH"))
          .absentIsError()
          .meaning("The file that holds the number. Required.");

  private static final Setting<ValueTypes.Weight> WEIGHT =
      TABLE
          .value("weight", ValueTypes.weight(254))
          .byDefault(new ValueTypes.Weight(1, false))
          .meaning("Multiplier for the number; with 0, any number other than 0 is a failure.");

  private static final Setting<Initial> INIT_FILE =
      TABLE
          .value("init_file", ValueTypes.flag(), (b, _, args) -> b.parseInitFile(args))
          .withSyntax("[VALUE] [overwrite]")
          .meaning(
              "Create the file at startup with this number, or 0; overwrite replaces an existing file.");

  private record Initial(int value, boolean overwrite) {}

  TrackFileBuilder(String name, TextSpan at) {
    super(null, name, at);
  }

  @Override
  ValueTypes.Weight weight() {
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

  private Initial parseInitFile(LineArguments args) {
    int value = 0;
    boolean overwrite = overwrites();
    ConfigToken word;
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
