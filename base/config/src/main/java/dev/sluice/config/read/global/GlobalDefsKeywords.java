package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;

/**
 * Assembles the keyword table of the {@code global_defs} block from the {@code Keywords} classes of
 * this package, and builds {@link GlobalDefs} from the parsed values.
 */
public final class GlobalDefsKeywords {
  public static final KeywordTable<ParsedValues> TABLE = KeywordTable.named("global_defs");

  /** The optional {@code router_id} line. If the line is present, it must have a value. */
  private static final Setting<String> ROUTER_ID =
      TABLE
          .value("router_id", ValueTypes.text("NAME"))
          .defaultText("the host name")
          .absentIsError()
          .meaning("Names this machine in mails, dumps and SNMP.");

  static {
    TABLE
        .add(ProcessKeywords.PROCESS_NAME_KEYWORDS)
        .add(MailKeywords.KEYWORDS)
        .add(ProcessKeywords.LOGGING_KEYWORDS)
        .add(GlobalScriptKeywords.KEYWORDS)
        .add(ProcessKeywords.KEYWORDS)
        .add(GlobalFileKeywords.KEYWORDS)
        .add(GlobalVrrpKeywords.KEYWORDS)
        .add(SocketBufferKeywords.KEYWORDS)
        .add(GlobalVrrpKeywords.VMAC_KEYWORDS)
        .add(NotifyFifoKeywords.KEYWORDS)
        .add(GlobalLvsKeywords.KEYWORDS)
        .add(SnmpAndDbusKeywords.KEYWORDS);
  }

  /** The settings of a file without this block. */
  public static final GlobalDefs EMPTY =
      build(
          new ParsedValues(null), (_, _) -> null, /* vrrpRuns= */ false, /* checkersRun= */ false);

  private GlobalDefsKeywords() {}

  /**
   * Builds the global settings. The result also lists the keywords in the block that sluice accepts
   * but ignores.
   *
   * @param vrrpRuns whether keepalived would run its VRRP process, so that the scripts of that
   *     process count for the script security warning
   * @param checkersRun whether keepalived would run its checker process, with the same consequence
   *     for the scripts of that process
   */
  public static GlobalDefs build(
      ParsedValues global, ScriptResolver scripts, boolean vrrpRuns, boolean checkersRun) {
    return new GlobalDefs(
        global.find(ROUTER_ID),
        ProcessKeywords.build(global),
        SocketBufferKeywords.build(global),
        GlobalScriptKeywords.build(global, scripts, vrrpRuns),
        GlobalFileKeywords.build(global),
        MailKeywords.build(global),
        NotifyFifoKeywords.build(global, scripts, vrrpRuns, checkersRun),
        SnmpAndDbusKeywords.build(global),
        GlobalVrrpKeywords.build(global),
        GlobalLvsKeywords.build(global),
        global.withoutEffect());
  }
}
