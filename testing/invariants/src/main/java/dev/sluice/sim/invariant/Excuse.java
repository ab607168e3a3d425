package dev.sluice.sim.invariant;

/**
 * The only accepted reasons for which a simulated client may fail or stall. The constants' names
 * appear in the simulator's output.
 *
 * <p>The simulated world reports where each packet was lost ({@code ClientPacketLoss.Cause}). A
 * client fails when it is reset, or when it stops retransmitting. A new client or a UDP client
 * stops after 1.4 s, and an established client stops after 25 s. {@code ClientInvariant} then
 * requires a fault that explains this cause at this director or server. There is no default excuse.
 *
 * <p>A timeout is excused if one of the client's lost packets is excused. A reset is excused in the
 * same way, if {@code sloppy_tcp} gave the lost packet a closed entry or another server. A stall of
 * more than 2 s also needs an excuse, and so does a series of consecutive lost packets that spans 2
 * s.
 *
 * <p>A <em>handicap</em> is a fault of one director, together with the time that the director needs
 * to recover from it. A handicap excuses a failed client only if no other director could have
 * served that client. {@code CapabilityOracle} decides this for each connection. Another director
 * could have served the connection if its data plane has the service and forwards, and if it
 * reaches a quorum of servers that includes the connection's server. In that case these rules
 * apply:
 *
 * <ul>
 *   <li>A director that took the client from the capable director has no excuse, once it could know
 *       of its handicap. A command is evaluated by what could be known when it was issued.
 *   <li>A handicap that begins after the move is excused only for the time that the director needs
 *       to step down, or if the configuration moves no address for such a fault.
 *   <li>{@code --force} suspends these rules. They are also suspended when a master steps down
 *       because it cannot move its floating address. That exception does not cover a successor
 *       without servers, if the provider last reported the address at the master.
 * </ul>
 *
 * <p>Most excuses apply only within a time window. {@code FaultWindows} derives the windows from
 * the configuration. Each window includes a margin of 0.25 s plus four times the scenario's queue
 * delay.
 *
 * <p>A director that could have received a connection from a live master has no excuse. An upgrade
 * or a stop in an undisturbed cluster with sync has no excuse either. An earlier reload of the same
 * file, a step of the clock and a full disk do not count as disturbances of a stop, and they move
 * no route. A provider that made the previous master step down does count as a disturbance of an
 * upgrade.
 *
 * <p>{@code SyncRecordTracker} follows each sync record to the data plane of its recipient. A
 * record is <em>missing</em> if it was not sent, did not arrive, was discarded, names another
 * server, or was lost together with the recipient's data plane. A UDP flow never has a record. A
 * record that never arrives or is discarded needs one of these causes:
 *
 * <ul>
 *   <li>the fault {@code NO_RECORDS}, or a fault of the path or of the recipient;
 *   <li>a sync link that is not up yet;
 *   <li>a service that the recipient lacks, or that is exempt from sync because of {@code maglev};
 *   <li>a SYN-ACK that passed through another director;
 *   <li>a recipient in another site.
 * </ul>
 *
 * <p>If there is no such cause, or once the record has been inserted, the recipient must know the
 * connection. {@code TOO_YOUNG}, {@code SYNC_INTERRUPTED}, {@code REROUTED} and {@code TWO_MASTERS}
 * then no longer apply. The same is true while the record is queued, unless the daemon stalls or
 * has {@code sloppy_tcp}.
 */
public enum Excuse {
  /**
   * No director has the address yet.
   *
   * <p>The window lasts until the first election or announcement.
   */
  STARTING,
  /**
   * The director died, was cut off, or stopped without a handover.
   *
   * <p>The window is {@code down_timer_adverts} + 1 adverts, or 150 ms with {@code fast_failover},
   * or 1 s for routers.
   */
  FAILOVER,
  /**
   * The director can no longer forward, or has lost its quorum, and is about to step down.
   *
   * <p>The window is 1 s to notice the fault. VRRP adds 3 s and one advert. The window is extended
   * in these cases:
   *
   * <ul>
   *   <li>A lost quorum adds the time for the checks. This time starts again after a reload that
   *       changes the servers.
   *   <li>If a backup or its link falls silent meanwhile, the window lasts until sync times out,
   *       plus one advert.
   *   <li>If a backup stalls, the window grows by 3 s, or by the whole stall if the master may
   *       still forward.
   *   <li>Without sync, the window lasts until the master next resigns.
   *   <li>In a slow world, the window lasts until the routers have followed the withdrawal, and the
   *       servers no longer reply through the old master.
   * </ul>
   */
  GIVING_WAY,
  /**
   * No other director could have served the client, or no other director is in contact.
   *
   * <p>The window lasts until another director has had time to take over.
   */
  NO_FIT_DIRECTOR,
  /**
   * The master does not step down, because it lacks {@code track_quorum}, or because it lacks
   * {@code connection_sync} and may still forward some services.
   *
   * <p>The window is open while the fault lasts.
   */
  NO_FAILOVER_CONFIGURED,
  /**
   * A gateway missed the master's gratuitous ARP, or followed a second master whose adverts the
   * first master could not receive.
   *
   * <p>The window lasts until the next gratuitous ARP, or until sync is restored.
   */
  STALE_ARP,
  /**
   * There were two masters because adverts were lost. Or there were two masters because one was
   * frozen or killed, and the connection's sync record is missing.
   *
   * <p>The window is open while the fault lasts, plus one failover. The window is extended in these
   * cases:
   *
   * <ul>
   *   <li>A client that stalls while the winner holds back resets is excused for {@code sync_wait}
   *       more.
   *   <li>A master that cannot serve, and could not receive the other master's adverts, gets the
   *       time to step down, plus 5 s to resign again.
   *   <li>If the two masters gave a repeated SYN different servers, the window lasts until sync is
   *       restored. With NAT, it lasts at most 0.5 s.
   * </ul>
   */
  TWO_MASTERS,
  /**
   * The server of a new client died, and was not drained at that time.
   *
   * <p>The window is {@code delay_loop}, all attempts of the check, and one more timeout, or two
   * more after a split.
   */
  CHECKS_PENDING,
  /**
   * The director has just begun to check its servers. No peer could send it their state, or the
   * peer's result was wrong because only this director or only the master cannot reach a server. A
   * master also adopts a peer's check results when they meet, if it has no quorum, has just started
   * or was frozen. With {@code ha_suspend}, an unfinished handshake counts as a new client, and a
   * new master stalls the other clients.
   *
   * <p>The window is the same as for {@code CHECKS_PENDING}.
   */
  FIRST_CHECK,
  /**
   * The connection's server failed, either for all directors or for the connection's director, or
   * too many servers failed. If two directors scheduled a UDP flow, its server is the one in the
   * entry that remains after sync. A backup with {@code ha_suspend} cannot know that a server is
   * unreachable, and a site does not have to reach the servers of another site.
   *
   * <p>The window is open while the fault lasts, plus one round of checks.
   */
  SERVER_DOWN,
  /**
   * A command or the configuration file removed the server or the service.
   *
   * <p>The window is open while the removal applies.
   */
  GIVEN_UP,
  /**
   * A command with {@code --force} moved the connection before sync could send it.
   *
   * <p>The window is open while the command runs.
   */
  FORCED,
  /** The connection moved to another director without {@code connection_sync}. */
  NO_SYNC,
  /**
   * The director failed before a scan could find the connection, and the connection's sync record
   * is missing.
   *
   * <p>The window is 0.5 s, or 3.5 s with IPVS.
   */
  TOO_YOUNG,
  /**
   * Sync was down when the connection had to be sent. A connection that was withheld because of
   * {@code maglev} has to be sent when a table changes.
   *
   * <p>The window is open while the fault lasts, plus 6.5 s to reconnect.
   */
  SYNC_INTERRUPTED,
  /**
   * Routers moved the connection before a scan found it. The reason was that a director failed
   * (which includes a failure during its drain), lost its servers, or lost contact with its peers.
   *
   * <p>The window is 0.5 s. For a connection that was withheld because of {@code maglev}, it is 2.5
   * s from a change of the table.
   */
  REROUTED
}
