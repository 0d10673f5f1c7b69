@import io.ringdaemon.web.health.When
@param When when
@param boolean lasts = true
<span title="${when.utc()}">${lasts ? when.age() : when.relative()}<span class="vh">, ${lasts ? "since" : "at"} ${when.utc()}</span></span>