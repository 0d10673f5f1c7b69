@import io.ringdaemon.web.health.When
@param When when
<span title="${when.utc()}">${when.age()}<span class="vh">, since ${when.utc()}</span></span>