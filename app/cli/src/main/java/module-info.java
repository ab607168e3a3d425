/** The command line: one class per verb. */
module dev.sluice.cli {
  requires dev.sluice.announce;
  requires dev.sluice.api;
  requires dev.sluice.daemon;
  requires dev.sluice.diagnose;
  requires dev.sluice.director;
  requires dev.sluice.rollout;
  requires dev.sluice.sim;
  requires dev.sluice.check;
  requires dev.sluice.config;
  requires dev.sluice.discovery;
  requires dev.sluice.lvs;
  requires dev.sluice.sync;
  requires dev.sluice.vrrp;
  requires dev.sluice.linux;
  requires dev.sluice.lab;
  requires info.picocli;
  requires static org.jline.terminal; // the launcher adds it for 'top': the others start without
  requires static transitive org.jspecify;
}
