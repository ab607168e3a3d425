package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;

/** {@code global_defs}: its table, and the record that is made of it. */
public final class GlobalTable {
  public static final Block<Values> TABLE = Block.named("global_defs");

  private static final Setting<String> ROUTER_ID =
      TABLE
          .value("router_id", Types.text("NAME"))
          .standard("the host name")
          .absentIsError()
          .meaning("Names this machine in mails.");

  static {
    TABLE
        .add(ProcessKeywords.NAMES)
        .add(MailKeywords.ROWS)
        .add(ProcessKeywords.LOGGING)
        .add(GlobalScriptKeywords.ROWS)
        .add(ProcessKeywords.ROWS)
        .add(FileKeywords.ROWS)
        .add(GlobalVrrpKeywords.ROWS)
        .add(BufferKeywords.ROWS)
        .add(GlobalVrrpKeywords.VMACS)
        .add(FifoKeywords.ROWS)
        .add(GlobalLvsKeywords.ROWS)
        .add(MonitoringKeywords.ROWS);
  }

  /** The settings of a file without this block. */
  public static final GlobalDefs EMPTY =
      build(new Values(null), (_, _) -> null, /* vrrpRuns= */ false, /* checkersRun= */ false);

  private GlobalTable() {}

  /**
   * The finished settings.
   *
   * @param vrrpRuns whether keepalived looks at the scripts of its VRRP process
   * @param checkersRun the same for its checkers
   */
  public static GlobalDefs build(
      Values global, ScriptResolver scripts, boolean vrrpRuns, boolean checkersRun) {
    return new GlobalDefs(
        global.find(ROUTER_ID),
        ProcessKeywords.build(global),
        BufferKeywords.build(global),
        GlobalScriptKeywords.build(global, scripts, vrrpRuns),
        FileKeywords.build(global),
        MailKeywords.build(global),
        FifoKeywords.build(global, scripts, vrrpRuns, checkersRun),
        MonitoringKeywords.build(global),
        GlobalVrrpKeywords.build(global),
        GlobalLvsKeywords.build(global),
        global.withoutEffect());
  }
}
