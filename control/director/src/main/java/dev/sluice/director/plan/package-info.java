/** What a configuration asks of the services, computed before anything changes. */
@NullMarked
package dev.sluice.director.plan;

import org.jspecify.annotations.NullMarked;
