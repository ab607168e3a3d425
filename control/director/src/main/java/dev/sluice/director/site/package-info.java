/**
 * Evaluates the health of sites. A site is the directors and servers of one data center. All
 * classes run on the core thread.
 *
 * <p>{@link SiteHealth} takes the readiness of the local services and the operator's drains, and
 * lets {@link VipDnsHealth} decide for each VIP whether DNS servers should send clients to this
 * site. It emits the result as the health file, and supplies the site's state for the peers. {@link
 * SiteMismatchCheck} detects peers with a wrong site name. {@link SiteOverviewBuilder} merges the
 * states that all directors report into the overview in the status.
 */
@NullMarked
package dev.sluice.director.site;

import org.jspecify.annotations.NullMarked;
