@import io.ringdaemon.web.page.DocsPage
@param String text
@for(var part : DocsPage.splitAtPages(text))@if(DocsPage.isPage(part))<a href="${"/" + part}">${part}</a>@else${part}@endif@endfor