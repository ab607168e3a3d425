/**
 * The load balancer's model, independent of how the kernel forwards packets. It has the table of
 * services and real servers, the rules for which servers get traffic, the schedulers, and the
 * interface that a data plane implements.
 */
module dev.sluice.lvs {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.lvs;
  exports dev.sluice.lvs.connection;
  exports dev.sluice.lvs.pool;
  exports dev.sluice.lvs.scheduler;
  exports dev.sluice.lvs.symptom;
}
