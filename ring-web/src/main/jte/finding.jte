@import io.ringdaemon.web.Finding
@param Finding finding
@param String details = ""
<li class="${finding.level().style()}"><span class="sign" aria-hidden="true">${finding.level().sign()}</span><span class="vh">${finding.level().word()}: </span> <b><bdi>${finding.what()}</bdi></b> <bdi>${finding.effect()}</bdi> @if(!finding.command().isEmpty())<code>${finding.command()}</code> @endif${finding.action()}@template.details(href = details)@if(finding.isWarning()) <a href="${finding.code().runbook()}"><code>${finding.code().word()}</code></a>@endif</li>
