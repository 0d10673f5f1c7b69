@import io.ringdaemon.web.Finding
@param String href
@param Finding finding
@if(!href.isEmpty()) <a class="button small" href="${href}">Silence…<span class="vh"> ${finding.code().word()}</span></a>@endif